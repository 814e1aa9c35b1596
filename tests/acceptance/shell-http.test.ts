import { http } from "./origins.ts";
import { shellScripts } from "./projects.ts";
import { story } from "./story.ts";

story("shell scripts over HTTP, from separate clones", {
  project: shellScripts,
  origin: http,
  layout: "clones",
  initFlags: ["--verify-cmd", shellScripts.command],
});

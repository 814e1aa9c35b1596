import { http } from "./origins.ts";
import { npm } from "./projects.ts";
import { story } from "./story.ts";

story("npm and tsc over HTTP, from separate clones", {
  project: npm,
  origin: http,
  layout: "clones",
  quick: ["rename", "failure"],
});

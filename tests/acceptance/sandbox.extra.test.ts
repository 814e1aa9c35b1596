import { sandbox } from "./callers.ts";
import { http } from "./origins.ts";
import { make } from "./projects.ts";
import { story } from "./story.ts";

story("make over HTTP, in a sandbox with a read-only home", {
  project: make,
  origin: http,
  layout: "clones",
  caller: sandbox,
  quick: ["slow check", "stack"],
});

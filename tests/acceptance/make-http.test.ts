import { http } from "./origins.ts";
import { make } from "./projects.ts";
import { story } from "./story.ts";

story("make over HTTP, from separate clones", { project: make, origin: http, layout: "clones" });

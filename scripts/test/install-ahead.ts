/** Installs conda-forge's programs for `test:all` ahead of time. If this fails, `test:all` tries again. */
import { installFromCondaForge } from "./conda.ts";
import { plan } from "./plan.ts";

for (const test of plan({ paths: [], scope: "all" })) installFromCondaForge(test);

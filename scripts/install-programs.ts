/** Installs the Debian packages that `npm test` lacks, so that the tests themselves need no root. Run it with sudo. */
import { resolve } from "node:path";
import process from "node:process";
import { installDebianPackages } from "./test/programs.ts";

process.chdir(resolve(import.meta.dirname!, ".."));
await installDebianPackages(false);

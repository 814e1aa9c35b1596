/** Installs the named Debian packages of the tests, or all of them, without starting or enabling a service. Run it as root. */
import { resolve } from "node:path";
import process from "node:process";
import { ALL_PACKAGES, installDebianPackages } from "./test/debian.ts";

const names = process.argv.slice(2);
if (names.some((name) => !ALL_PACKAGES.includes(name))) {
  console.error(`usage: install-programs.ts [PACKAGE...]   (PACKAGE: ${ALL_PACKAGES.join(" ")})`);
  process.exit(64);
}
process.chdir(resolve(import.meta.dirname!, ".."));
const missing = installDebianPackages(names.length > 0 ? names : ALL_PACKAGES);
if (missing.length > 0) {
  console.error(`Could not install ${missing.join(", ")}. This needs root and apt-get.`);
  process.exit(1);
}

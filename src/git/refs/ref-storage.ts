/** Tells the format of a repository's refs to callers that have only its path. */
import { existsSync } from "node:fs";
import { parseConfig } from "../config/config-file.ts";
import { readConfigFile } from "../config/config-sources.ts";
import type { RefStorage } from "./refs.ts";

/** @throws `config-invalid`, `io-error` */
export function refStorageAt(commonDir: string): RefStorage {
  if (!existsSync(`${commonDir}/reftable`)) return "files";
  const path = `${commonDir}/config`;
  const setting = parseConfig(readConfigFile(path) ?? "", path)
    .findLast(({ key }) => key === "extensions.refstorage");
  return setting?.value === "reftable" ? "reftable" : "files";
}

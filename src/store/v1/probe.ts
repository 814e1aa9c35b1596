/** Checks that a file system supports permissions and hard links before a v1 queue is created on it. */
import { closeSync, existsSync, linkSync, openSync, unlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { randomUUID } from "node:crypto";
import { AgentqError } from "../../errors.ts";
import { type FileSystem, nodeFiles } from "../../platform/fs/files.ts";
import { quietly } from "../../platform/quietly.ts";
import { FILE_MODE } from "../layout.ts";
import { toTyped } from "./errors.ts";

/**
 * Probes `directory`, or its nearest existing ancestor, with a temporary file. If that file cannot be created, this
 * returns normally and leaves the next operation to report the cause.
 * @throws `helper-unavailable` if hard links are refused, `mode-unsupported` if permissions are not kept
 */
export function requireV1Place(
  directory: string,
  files: Pick<FileSystem, "lstat" | "hasModes"> = nodeFiles,
): void {
  let at = directory;
  while (!existsSync(at) && dirname(at) !== at) at = dirname(at);
  // v1 and its readers ignore these names as temporary files.
  const [probe, second] = [1, 2].map(() =>
    join(at, `.agentq-probe-v1.${process.pid}.${randomUUID()}.tmp`)
  ) as [string, string];
  if (!quietly(() => closeSync(openSync(probe, "wx", FILE_MODE)))) return;
  try {
    try {
      linkSync(probe, second);
    } catch (error) {
      throw toTyped("make a v1 queue in", directory, error);
    }
    const mode = files.hasModes ? files.lstat(probe)?.mode : FILE_MODE;
    // An undefined mode means that another process has already removed the probe.
    if (mode === undefined || mode === FILE_MODE) return;
    throw new AgentqError(
      "mode-unsupported",
      `the file system of ${directory} does not support permissions (0600 became ` +
        `${mode.toString(8).padStart(4, "0")}), which v1 queues need`,
      {
        hint: "Use another file system, or create a v2 store (store:DIR) with agentq store init " +
          "--allow-open-modes.",
        details: { path: directory },
      },
    );
  } finally {
    for (const path of [second, probe]) quietly(() => unlinkSync(path));
  }
}

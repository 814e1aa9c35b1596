/** Tests what recovery needs from the disk. */
import assert from "node:assert/strict";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { replaceFileDurable } from "../../../src/platform/fs/durable.ts";
import { IS_MACOS } from "../../../src/platform/libc.ts";
import { flushDrive } from "../../../src/platform/macos.ts";
import { askLife, showLife } from "../../../src/platform/process/liveness.ts";

export function testLocks(directory: string): string {
  const life = showLife(directory, (mode) => mode);
  assert(life, "this file system has no kernel locks that agentq can rely on");
  const whileHeld = askLife(directory, life.mark);
  life.abandon();
  assert(whileHeld === "alive", "a held kernel lock does not look held");
  assert(askLife(directory, life.mark) === "gone", "a released kernel lock does not look free");
  return "kernel locks show whether their holder is there";
}

export function testSync(directory: string): string {
  replaceFileDurable(join(directory, "file"), "content\n");
  const fd = openSync(directory, "r");
  try {
    assert(!IS_MACOS || flushDrive(fd), "F_FULLFSYNC is refused, so a power cut can lose data");
  } finally {
    closeSync(fd);
  }
  return "the disk accepts requests to make files and directories durable";
}

/** Finds out by its access time whether a file has been read. */
import fs from "node:fs";
import { quietly } from "../../../platform/quietly.ts";

/** Seconds since 1970. Linux and macOS record a read if the access time is older than the last change. */
const LONG_AGO = 1e9;

export const setMark = (file: fs.PathLike): void =>
  fs.lutimesSync(file, LONG_AGO, Date.now() / 1000);
export const wasRead = (stat: fs.Stats): boolean => stat.atimeMs !== LONG_AGO * 1000;

export function recordsReads(file: string): boolean {
  const isProbed = quietly(() => setMark(file)) && quietly(() => fs.readFileSync(file));
  return isProbed && wasRead(fs.lstatSync(file));
}

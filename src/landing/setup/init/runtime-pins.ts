/** The files that choose the version of a runtime. What one version installed may not work with another. */
import { posix } from "node:path";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { CONFIG_FILE, type Setup } from "../../settings/branch-config.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { joinPath, type Project } from "./project.ts";
import { reach } from "./reach.ts";
import { readCommands, type ShellCommand } from "./shell.ts";
import type { Weakness } from "./weak-checks.ts";

const PINS: readonly (readonly [installer: RegExp, files: readonly string[]])[] = [
  [/^(npm|pnpm|yarn)$/, [".nvmrc", ".node-version"]],
  [/^bun$/, [".nvmrc", ".node-version", ".bun-version"]],
  [/^(python[\d.]*|pip3?|uv|poetry|pdm|pipenv)$/, [".python-version"]],
  [/^(cargo|rustup)$/, ["rust-toolchain", "rust-toolchain.toml"]],
  [/^bundle$/, [".ruby-version"]],
  [/^(mvnw?|gradlew?)$/, [".java-version", ".sdkmanrc"]],
  [/^dotnet$/, ["global.json"]],
  [/^go$/, [".go-version"]],
  [/^(mise|asdf)$/, []],
];
const FOR_ANY_RUNTIME = [".tool-versions", "mise.toml", ".mise.toml"];

const pinsOf = ({ words }: ShellCommand): string[] =>
  PINS.filter(([installer]) => words.some((word) => installer.test(posix.basename(word))))
    .flatMap(([, files]) => [...files, ...FOR_ANY_RUNTIME]);

/** Patterns for every folder, because a version manager also looks above the package. */
export const runtimePins = (install: string): string[] => readCommands(install).flatMap(pinsOf);

export function unlistedPins(project: Project, { run, inputs }: Setup): Weakness[] {
  const isInput = pathMatcher(inputs);
  const paths = reach(project, run).flatMap((command) =>
    withParents(command.folder).flatMap((folder) =>
      pinsOf(command).map((name) => joinPath(folder, name))
    )
  ).filter((path) => project.has(path) && !isInput(byteString(path)));
  if (paths.length === 0) return [];
  const names = [...new Set(paths.map((path) => `"${posix.basename(path)}"`))].join(", ");
  return [{
    problem: "the setup does not run again when the pinned version of its runtime changes",
    remedy: `Add ${names} to the "inputs" of "setup" in ${CONFIG_FILE}.`,
  }];
}

function withParents(folder: string): string[] {
  const parts = folder.split("/");
  return [folder, ...parts.map((_, length) => parts.slice(0, length).join("/"))];
}

/**
 * Splits the install of a single npm package in two, so that the seal lists nothing that its own scripts have written.
 *
 *     first run    the command as typed, with a script shell that skips the package's own scripts. Then the seal.
 *     every run    those scripts, which therefore always find `node_modules` as npm has left it
 */
import { posix } from "node:path";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Install } from "../../settings/install.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import type { Family, Place } from "./family.ts";
import { BUILDS_NOTHING, environmentOf, node, prismaCommands } from "./node.ts";
import { fieldsOf, packagesOf } from "./node-packages.ts";

/** What npm runs after the dependencies are complete, in its order. The time of `preinstall` depends on its version. */
const EVENTS = ["install", "postinstall", "prepublish", "preprepare", "prepare", "postprepare"];
/** With an argument that is no flag, npm may run none of them. */
const CALL = /^((?:\w+=[^\s'"]* +)*npm) +(ci|clean-install|install|i)((?: +--?\w[^\s'"]*)*)$/;
/** npm starts a script in its package's folder, so only the project's own scripts find this file there. */
const SHELL = ".agentq-shell";

export interface Split {
  /** It stands in for `node`, and installs only the dependencies. */
  readonly family: Family;
  /** The shell text for the scripts. @param isKept whether this machine has fetched the packages */
  scripts(isKept: boolean): string;
}

/** Null unless the last install is the only one for JavaScript, and only its own scripts read sources. */
export function splitOf(place: Place, installs: readonly Install[]): Split | null {
  const install = installs.find(({ manager }) => node.managers.includes(manager));
  const [, npm, verb = "", flags] = CALL.exec(install?.command ?? "") ?? [];
  if (install === undefined || install !== installs.at(-1) || npm === undefined) return null;
  const packages = packagesOf(place, [install]);
  const scripts = fieldsOf(packages[0]!.manifest.scripts);
  const present = EVENTS.filter((name) => typeof scripts[name] === "string");
  const start = present.findIndex((name) => !BUILDS_NOTHING.test(String(scripts[name])));
  if (start < 0 || node.whyAgain(place, [install]) === null) return null;
  const events = present.slice(start);
  if (
    // What the scripts add to a cache would stay.
    pathMatcher(place.ownCache)(posix.join(packages[0]!.folder, "node_modules"), true) ||
    packages.some(({ members }) => members.length > 0) ||
    ["preenv", "env", "postenv"].some((name) => name in scripts) ||
    prismaCommands(install, place).length > 0 || node.whyAgain(place, [install], events) !== null
  ) return null;

  const setting = (name: string): string => `"$(${npm} config get ${name}${flags})"`;
  const findShell = `shell=${setting("script-shell")}; test "\${shell:-null}" != null || shell=sh`;
  const skips = `case $npm_lifecycle_event in ${events.join("|")}) test -e ${SHELL} && exit;; esac`;
  const lines = [
    "#!/bin/sh",
    skips,
    'npm_config_script_shell=$AGENTQ_SHELL exec "$AGENTQ_SHELL" "$@"',
  ];
  const command =
    `${findShell}; printf '%s\\n' ${lines.map((line) => shellWord(line)).join(" ")} >${SHELL} && ` +
    `chmod +x ${SHELL} && AGENTQ_SHELL=$shell ${install.command} --script-shell="$PWD"/${SHELL} && rm ${SHELL}`;
  // `npm run NAME` would add pre and post scripts, and would not tell the script that this is an install.
  const runs = events.map((name) => {
    const text = shellWord(String(scripts[name]));
    return `${npm} run env${flags} -- npm_command=${verb.startsWith("c") ? "ci" : "install"} ` +
      `npm_lifecycle_event=${name} npm_lifecycle_script=${text} "$shell" -c ${text}`;
  });
  return {
    family: {
      ...node,
      whyAgain: () => null,
      script: (one, now, isKept) => node.script({ ...one, command }, now, isKept),
    },
    scripts: (isKept) =>
      `${environmentOf(isKept)}; ` +
      `test ${setting("ignore-scripts")} != true || exit 0; ${findShell}; ${runs.join(" && ")}`,
  };
}

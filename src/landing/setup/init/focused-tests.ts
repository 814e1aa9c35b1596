/** Finds a Mocha that accepts `.only`, which turns off the tests of every other file too. */
import { flagsWithValues } from "./ecosystems/ecosystem.ts";
import { canForbidOnly, FORBID_ONLY } from "./ecosystems/javascript-workspace.ts";
import { parseManifest } from "./ecosystems/manifest.ts";
import { withoutLaunchers } from "./kinds.ts";
import { joinPath, type Project } from "./project.ts";
import type { Reached } from "./reach.ts";
import { resolve } from "./shell.ts";
import type { Weakness } from "./weak-checks.ts";

/** @param check the subject of the warning */
export function allowedFocus(
  project: Project,
  check: string,
  reached: readonly Reached[],
): Weakness[] {
  if (reached.some(({ text }) => text.includes("MOCHA_OPTIONS=") && FORBID_ONLY.test(text))) {
    return [];
  }
  const open = reached.filter((command) =>
    !command.isFollowed && /^_?mocha$/.test(withoutLaunchers(command.words)[0] ?? "") &&
    lacksOption(project, command)
  );
  if (open.length === 0) return [];
  return [{
    problem:
      `${check} runs Mocha without --forbid-only, so one it.only would turn the other tests off`,
    remedy:
      `Add that flag to ${JSON.stringify(open[0]!.text)}${
        open.length > 1 ? " and the other calls" : ""
      }. ` +
      "With Mocha 10.5 or newer, you can begin the check with this instead: export MOCHA_OPTIONS=--forbid-only &&",
  }];
}

function lacksOption({ read, list }: Project, { words, passed, folder }: Reached): boolean {
  const manifest = parseManifest(read(joinPath(folder, "package.json")));
  if (!canForbidOnly(manifest?.devDependencies.mocha ?? "")) return false;
  const options = [...words, ...passed];
  const named = flagsWithValues(options, ["--config", "--opts"])
    .map((word) => resolve(folder, word.replace(/^--\w+=/, "")));
  const usual = [folder, ""].flatMap((place) =>
    list(place).filter((name) => name.startsWith(".mocharc.")).map((name) => joinPath(place, name))
  );
  const settings = [...named, ...usual, joinPath(folder, "test/mocha.opts")].map(read);
  return ![...options, ...settings, ...Object.keys(manifest?.mocha ?? {})]
    .some((text) => FORBID_ONLY.test(text));
}

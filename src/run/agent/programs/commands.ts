/** The programs judge each simple command of a line by itself, so that is what their rules name. */
import { readScript, type Statement } from "../../../landing/checks/runs/shell-syntax.ts";
import { inWholeRun } from "../../../landing/setup/init/probes/spelling.ts";
import { readCommands } from "../../../landing/setup/init/shell.ts";

export interface Command {
  /** As typed, without redirections. */
  readonly text: string;
  /** False if the next word would choose another task, as after a bare `make`. */
  readonly takesArguments: boolean;
}

const RUNNER = /(^|\/)(g?make|just|task|rake|ninja|gradlew?|mvnw?|p?npm|yarn|(ba)?sh|xargs)$/;
const OPTION = /^-|^\d+$|=/;

const wordsIn = (statements: readonly Statement[]): (readonly string[])[] =>
  statements.flatMap(({ pipelines }) => pipelines).flatMap(({ stages }) => stages)
    .flatMap(({ words, conditions, bodies }) => [
      words,
      ...[...conditions, ...bodies].flatMap(wordsIn),
    ]);

function commandsIn(script: string): Command[] {
  const inner = readCommands(script).filter(({ within }) => within === "substitution").map((
    { text },
  ) => text);
  return [inWholeRun(script), ...inner].flatMap((one) => wordsIn(readScript(one) ?? []))
    .filter((words) => words.length > 0).map((words) => {
      const text = words.join(" ");
      const operands = readCommands(text).at(-1)?.words.filter((word) => !OPTION.test(word));
      return { text, takesArguments: !RUNNER.test(operands?.at(-1) ?? "") };
    });
}

/** The simple commands of some scripts, each once. */
export const commandsOf = (scripts: readonly string[]): Command[] => [
  ...new Map(scripts.flatMap(commandsIn).map((command) => [command.text, command])).values(),
];

/** The simple commands of a denied line that none of the `allowed` scripts has. */
export function lackingIn(line: string, allowed: readonly string[]): string[] {
  const known = commandsOf(allowed);
  return commandsIn(line).map(({ text }) => text).filter((text) =>
    !known.some((one) => text === one.text || one.takesArguments && text.startsWith(`${one.text} `))
  );
}

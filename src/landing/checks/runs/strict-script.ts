/**
 * Rewrites a check so that the shell loses no failure before `| tail` or on an earlier line. The result is plain POSIX.
 * `pipefail` would need bash, and would count `grep` without a match. `set -e` would miss `cd web && npm test`, and would
 * count `rm stale.db; npm test`.
 */
import { type Pipeline, readScript, type Stage, type Statement } from "./shell-syntax.ts";

/** Programs that show or store output. Nobody ends a pipeline with one to get its exit code. */
export const VIEWER = /^(?:tail|tee|cat|head)$/;
/** Programs that select or supply text. They may find nothing, or never end. */
const FILTER =
  /^(?:tail|tee|cat|head|[ef]?grep|rg|(?:git|xargs) grep|pgrep|ls|sed|awk|sort|uniq|cut|tr|wc|od|base64|yes)$/;
/** Before `&&`, these only ask a question. */
const QUESTION = /^(?:\[\[?|test|[ef]?grep|rg|git grep|command|which|type)$/;
/** After `&&`, these show that the commands before them were a question. So does an assignment. */
const ANSWER = /^(?:|export|unset|break|continue|exit|return)$/;
/** These fail if there is nothing to do. */
const TIDIES = /^(?:(?:xargs )?(?:rm|kill)|rmdir|mkdir|pkill|killall)$/;

/** The failing command may have printed nothing, so this names its line. */
const exitIfFailed = (line: number): string =>
  `; (code=$?; [ $code = 0 ] || echo "The check stops, because its line ${line} failed." >&2; exit $code) || exit`;

/**
 * The text around the two halves of a pipeline. Each half writes its exit code to descriptor 6, and 7 is the real output.
 * `cat` takes what `head` leaves, so that the first half runs to its end. Nothing waits for it, because a daemon may keep
 * the pipe open.
 */
const PIPE = {
  open: "( { { ( ",
  middle: " ) 6>&- 7>&-; echo $? >&6; } | { { ",
  close: "; } 6>&- >&7 7>&-; echo $? >&6; " +
    "{ cat <&6 >/dev/null 2>&1 7>&- & } 6<&0; }; } 6>&1 | " +
    '{ read -r a; read -r b; [ "$a" = 0 ] || exit "${a:-1}"; exit "${b:-1}"; } ) 7>&1',
};

/** Replaces the text from `start` to `end`. */
type Edit = readonly [start: number, end: number, text: string];

/** Empty for an assignment, and a placeholder for a compound command. */
function programOf({ kind, words }: Stage): string {
  if (kind !== "simple") return kind;
  const [path = "", operand] = words.filter((word) => !/^\w+=/.test(word));
  const name = path.slice(path.lastIndexOf("/") + 1);
  return name === "git" && operand === "grep" || name === "xargs" ? `${name} ${operand}` : name;
}

const lastProgram = ({ stages }: Pipeline): string => programOf(stages.at(-1)!);

function isAnswer(pipeline: Pipeline): boolean {
  const { kind, conditions, bodies: [body] } = pipeline.stages.at(-1)!;
  const inner = kind === "block" && conditions.length === 0 && body?.at(-1)?.pipelines.at(-1);
  return inner ? lastProgram(inner) !== "" && isAnswer(inner) : ANSWER.test(lastProgram(pipeline));
}

/** Whether the script itself says what a failure of these pipelines means, or that is no verdict. */
function mayFail(script: string, pipelines: readonly Pipeline[]): boolean {
  const last = pipelines.at(-1)!;
  const program = lastProgram(last);
  const text = script.slice(last.start, last.end);
  if (last.operator === "&&" && isAnswer(last)) return true;
  // Bash's arithmetic fails if its value is 0.
  if (/^\(\([^()]*\)\)$/.test(text)) return true;
  if (pipelines.length === 1) {
    const isKeptSearch = /grep\b/.test(text) && program === "" ||
      /^(?:[ef]?grep|rg|git grep)$/.test(program) && /\s>>? *(?!\/dev\/null)[^\s&>]/.test(text);
    const isOptionalValue = program === "" && /\s2> *\/dev\/null\)"?$/.test(text);
    const lineBefore = script.slice(0, last.start).trimEnd().split("\n").at(-1)!;
    const waitsForKilled = program === "wait" && /^\s*p?kill\b/.test(lineBefore);
    if (isKeptSearch || isOptionalValue || waitsForKilled) return true;
  }
  return pipelines.every((one) => TIDIES.test(lastProgram(one)));
}

/** The script as the shell should run it. One that cannot be read stays as it is. */
export function strictScript(script: string): string {
  const statements = /PIPESTATUS/.test(script) ? null : readScript(script);
  if (statements === null) return script;
  const edits: Edit[] = [];
  const insert = (at: number, text: string) => edits.push([at, at, text]);

  /** Gives a pipeline that ends in a viewer the exit code of its last real command. */
  function editPipeline({ stages }: Pipeline, editStage: (stage: Stage) => void): void {
    const decider = VIEWER.test(programOf(stages.at(-1)!))
      ? stages.findLastIndex((stage) => !FILTER.test(programOf(stage)))
      : -1;
    const [left, right] = [stages[decider], stages[decider + 1]!];
    // A here-document may lie between the halves.
    const isSplit = left !== undefined &&
      !/<<.*\|\s*\n/.test(script.slice(stages[0]!.start, right.start));
    if (isSplit) insert(stages[0]!.start, PIPE.open);
    stages.forEach(editStage);
    if (!isSplit) return;
    edits.push([left.end, right.start, PIPE.middle]);
    insert(stages.at(-1)!.end, PIPE.close);
  }

  /**
   * @param mayExit nothing around the statement handles its failure
   * @param mustPass its exit code would be lost
   */
  function editStatement({ pipelines, end }: Statement, mayExit: boolean, mustPass: boolean): void {
    const hasFallback = pipelines.some(({ operator }) => operator === "||");
    const questions = hasFallback
      ? 0
      : pipelines.slice(0, -1).findLastIndex((one) => QUESTION.test(lastProgram(one))) + 1;
    const work = pipelines.slice(questions);
    const { stages: [first, ...others], isNegated } = work[0]!;
    // A block ends with the code of its last statement, which may be a question. So the block checks its own.
    const isBlock = work.length === 1 && others.length === 0 && !isNegated &&
      (first!.kind === "block" || first!.kind === "loop");
    const isChecked = mustPass && !isBlock && !mayFail(script, work);
    const isGrouped = isChecked && questions > 0;
    for (const pipeline of pipelines) {
      if (isGrouped && pipeline === work[0]) insert(pipeline.start, "{ ");
      const isLast = pipeline === pipelines.at(-1);
      const isUnhandled = mayExit && !pipeline.isNegated && (isLast || !hasFallback);
      editPipeline(pipeline, ({ kind, conditions, bodies }) => {
        for (const list of conditions) editList(list, false, false);
        for (const body of bodies) {
          const isRepeatedLine = kind === "loop" && body.at(-1)?.endsLine === true;
          const checksLast = mustPass && isBlock && isLast || isRepeatedLine;
          editList(body, isUnhandled && kind !== "function", checksLast);
        }
      });
    }
    if (!isChecked) return;
    const line = script.slice(0, work[0]!.start).split("\n").length;
    insert(end, exitIfFailed(line) + (isGrouped ? "; }" : ""));
  }

  function editList(list: readonly Statement[], mayExit: boolean, checksLast: boolean): void {
    for (const [index, statement] of list.entries()) {
      if (statement.isBackground) continue;
      // The lines between a saved exit code and the exit with it only clean up.
      const saved = /^(\w+)=\$\?$/.exec(script.slice(statement.start, statement.end))?.[1];
      const { start, end } = list.at(-1)!;
      if (saved && script.slice(start, end).replace(/["{}]/g, "") === `exit $${saved}`) {
        mayExit &&= script.indexOf(`${saved}=`, statement.end) >= 0;
      }
      const next = list[index + 1];
      const isHandled = next !== undefined && readsExitCode(script.slice(next.start, next.end));
      const isFree = mayExit && !isHandled;
      editStatement(statement, isFree, isFree && (next ? statement.endsLine : checksLast));
    }
  }

  editList(statements, !/\bset +(?:\+\w*e|\+o errexit)/.test(script), false);
  let [result, at] = ["", 0];
  for (const [start, end, text] of edits.sort((a, b) => a[0] - b[0])) {
    result += script.slice(at, start) + text;
    at = end;
  }
  return result + script.slice(at);
}

/** Whether a statement looks at the exit code of the one before it. */
const readsExitCode = (text: string): boolean => /^[^\n;]*\$\{?\?/.test(text);

/** The loop of examples/review, with scripts in the reviewer's place. */
import { write } from "../../helpers/git.ts";
import { until } from "../harness/scenario.ts";
import { blocksOf } from "./project.ts";

const [LOOP] = blocksOf("review");
export const APPROVE = `echo '{"verdict": "approve"}'`;
export const reject = (findings) =>
  `printf %s '${JSON.stringify({ verdict: "reject", findings })}'`;

/** Runs the loop during `body`. The Nth review of a title's first word runs the Nth of its scripts, and keeps its input in `~/TITLE.N`. */
export async function withLoop(bot, answers, body) {
  for (const [title, scripts] of Object.entries(answers)) {
    scripts.forEach((script, index) => write(bot.home, `${title}.${index + 1}.sh`, script));
  }
  bot.install(
    "claude",
    `cd; cat > input; title=$(jq -r .title input | cut -d ' ' -f 1); echo >> $title.count
    name=$title.$(wc -l < $title.count); mv input $name; exec sh $name.sh`,
  );
  const loop = bot.start(`export REVIEW_POLL_SECONDS=1; exec ${LOOP}`);
  try {
    await body((pattern) => until(String(pattern), () => pattern.test(loop.output.text)));
  } catch (error) {
    console.error(loop.output.text);
    throw error;
  } finally {
    loop.child.kill();
    await loop.done;
  }
}

/**
 * In stacks of two to four, one task conflicts, fails, is cancelled or is amended. It is repaired by the printed hints
 * or with git. Every wanted task must land once, with its own title and files.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { sample } from "../../helpers/size.ts";
import { withWorld } from "../submit/world.ts";
import { KEEP_BOTH } from "./scripts.ts";

/** Each is the height of the stack, and the task that has the trouble. */
const PLACES = [[2, 1], [2, 2], [3, 1], [3, 2], [3, 3], [4, 1], [4, 2], [4, 4]];
const TROUBLES = ["conflicts", "fails", "is cancelled", "is amended"];
const METHODS = ["squash", "rebase", "merge"];

const fixOf = (at) => `echo 'int fixed${at};' > task${at}.c`;
const submitIn = (hint) => /agentq submit.*/.exec(hint)[0];
const wordsOf = (command) => command.replace(/^agentq /, "");

const REPAIRS = {
  async "the hints"({ ada }, trouble, at) {
    async function repair(command, edit) {
      const { hint, error } = await ada.json(wordsOf(command));
      assert.equal(error, undefined);
      await ada(`${edit}; ${submitIn(hint)}`);
    }
    if (trouble === "is amended") await repair(`reopen t${at}`, fixOf(at));
    if (trouble === "is cancelled") return await ada((await ada.json(`wait t${at}`)).giveUp);
    for (let round = 0; round < 4; round++) {
      const { outcome, command, results } = await ada.json("wait");
      if (outcome === "done") return;
      assert.match(command ?? JSON.stringify(results), /^agentq reopen \d/);
      await repair(command, trouble === "fails" ? fixOf(at) : KEEP_BOTH);
    }
  },

  async "git rebase"({ ada }, trouble, at, height) {
    const rebase = (verb) =>
      `GIT_SEQUENCE_EDITOR="sed -i 1s/^pick/${verb}/" git rebase -i HEAD~${height - at + 1}`;
    if (trouble !== "is amended") await ada(`agentq wait ${height - 1}`, 1);
    if (trouble === "is cancelled") await ada(rebase("drop"));
    else if (trouble === "conflicts") {
      await ada(
        `git pull --rebase || until ${KEEP_BOTH}; git add -A; git rebase --continue; do :; done`,
      );
    } else {await ada(
        `${rebase("edit")}; ${fixOf(at)}; git commit -a --amend; git rebase --continue`,
      );}
    if (trouble !== "is cancelled" || at < height) await ada("agentq submit");
    // Git does not tell agentq that the agent accepts the cancel.
    if (trouble === "is cancelled") await ada(`agentq abandon ${at - 1} --keep-above`);
  },
};

/** The title and files of each landing, oldest first. */
function landingsOn(origin) {
  const results = git(
    origin,
    "log",
    "--reverse",
    "--first-parent",
    "--format=%B%x00",
    "refs/weave/main/done",
  );
  return results.split("\0").filter((text) => text.includes('"result"')).map((text) =>
    JSON.parse(text)
  )
    .filter(({ landed }) => landed)
    .map((
      { tip, landed, agentq },
    ) => [agentq.subject, ...git(origin, "diff", "--name-only", tip, landed).split("\n")]);
}

async function play(world, { method, trouble, height, at, repair }) {
  const { ada, ben, origin, titles } = world;
  const numbers = Array.from({ length: height }, (_, index) => index + 1);
  const editsList = (number) => trouble === "conflicts" && number >= at;
  await ada(`sed -i 's/"squash"/"${method}"/' agentq.json; save Settings list; git push`);
  for (const number of numbers) {
    const code = trouble === "fails" && number === at ? "broken" : `int task${number};`;
    if (editsList(number)) await ada(`echo 'entry ${number}' >> list`);
    await ada(`echo '${code}' > task${number}.c; agentq submit -m 'Task ${number}' --no-wait`);
  }
  await ben("git pull; echo 'entry of a colleague' >> list; save Colleague; git push");
  if (trouble === "is cancelled") await ben(`agentq cancel ${at - 1}`);

  await repair(world, trouble, at, height);
  await ada("agentq wait");
  const wanted = numbers.filter((number) => trouble !== "is cancelled" || number !== at);
  assert.deepEqual(
    landingsOn(origin),
    wanted.map((
      number,
    ) => [`Task ${number}`, ...editsList(number) ? ["list"] : [], `task${number}.c`]),
  );
  if (method === "squash") assert.deepEqual(titles().slice(2), wanted.map((one) => `Task ${one}`));
  assert.deepEqual(
    git(origin, "show", "main:list").split("\n").sort(),
    ["Settings", ...numbers.filter(editsList).map((one) => `entry ${one}`), "entry of a colleague"],
  );
  if (trouble === "is amended") assert.match(git(origin, "show", `main:task${at}.c`), /fixed/);
  // The worktree is fit for the next task.
  await ada("echo 'int next;' > next.c; agentq submit -m Next");
  assert.deepEqual(landingsOn(origin).at(-1), ["Next", "next.c"]);
}

const CASES = TROUBLES.flatMap((trouble) =>
  Object.entries(REPAIRS).flatMap(([way, repair]) =>
    PLACES.flatMap(([height, at]) =>
      METHODS.map((method) => ({ trouble, way, repair, height, at, method }))
    )
  )
);

// This step changes the way, the place and the method from one case to the next.
for (const one of sample(CASES, 29)) {
  const { method, at, height, trouble, way } = one;
  test(`${method}: task ${at} of ${height} ${trouble}, repaired by ${way}`, () =>
    withWorld((world) => play(world, one)));
}

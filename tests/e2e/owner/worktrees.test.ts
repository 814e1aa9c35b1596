/** The owner's morning: nine worktrees in every state. */
import assert from "node:assert/strict";
import { worktreesDocument } from "../../../src/landing/reports/documents/schemas.ts";
import { tempDir } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { onTerminal, withoutAges, withReview } from "./helpers.ts";

const LONG = "Search the orders by customer, by product and by the day of delivery";

const WORK = {
  squashed: "save 'Add notes' notes; save 'Add more' more; agentq submit --title 'Add notes'",
  repaired: `save 'Add tax' tax tax.c; agentq submit || git rm -q tax.c
    git commit -q --amend --no-edit; agentq submit; touch scratch`,
  merging: "save 'Other notes' notes; agentq submit || true",
  failing: "save 'Add cart' cart.c; agentq submit || true",
  risky: "save 'Add a table' db/new; agentq submit || true",
  editing: "echo '// a' >> main.c; echo 1 > search",
  committed: `echo '// b' >> main.c; save '${LONG}'`,
  queued:
    "save 'Add search' search; agentq submit --no-wait; save 'Add help' help; agentq submit --no-wait",
};

const OVERVIEW = `\
WORKTREE   STATE        AGE  TASK
(main)     finished     1s   -
committed  unsubmitted  1s   1 commit: Search the orders by customer…
editing    editing      1s   2 uncommitted files
failing    refused      1s   task 4 failed: Add cart
merging    mid-merge    1s   task 3 conflict: Other notes
                             3 uncommitted files
queued     queued       1s   task 6 queued: Add search
                             task 7 queued: Add help
repaired   editing      1s   1 uncommitted file
risky      refused      1s   task 5 approval: Add a table
squashed   finished     1s   task 0 landed: Add notes

Changed in more than one worktree:
  main.c: committed, editing
  search: editing, queued

To remove the finished ones, with their ignored files, run:
  git worktree remove 'TOP/my trees/squashed'
`;

const OPEN = `\
TICKET  TASK  WHERE    AGE  RESULT                 SUBJECT
5       5     risky    1s   needs approval         Add a table
4       4     failing  1s   verify command failed  Add cart
3       3     merging  1s   merge refused          Other notes
`;

const task = (name, title, state, ticket, reason = null) => ({
  name,
  number: ticket,
  title,
  branch: "main",
  state,
  ticket,
  reason,
});
const row = (name, state, rest) => ({
  name,
  state,
  uncommitted: 0,
  unsubmitted: [],
  drafts: [],
  tasks: [],
  ...rest,
});

const documentFor = (trees) => ({
  schema: "agentq.worktrees/1",
  branch: "main",
  worktrees: [
    row("(main)", "finished"),
    row("committed", "unsubmitted", { unsubmitted: [LONG] }),
    row("editing", "editing", { uncommitted: 2 }),
    row("failing", "refused", {
      tasks: [task("t4", "Add cart", "refused", 4, "verify command failed")],
    }),
    row("merging", "mid-merge", {
      uncommitted: 3,
      tasks: [task("t3", "Other notes", "refused", 3, "merge refused")],
    }),
    row("queued", "queued", {
      tasks: [task("t6", "Add search", "waiting", 6), task("t7", "Add help", "waiting", 7)],
    }),
    row("repaired", "editing", { uncommitted: 1 }),
    row("risky", "refused", { tasks: [task("t5", "Add a table", "needs approval", 5)] }),
    row("squashed", "finished", {
      tasks: [task("t1", "Add notes", "landed", 0)],
      remove: `git worktree remove '${trees}/squashed'`,
    }),
  ],
  orphaned: [],
  overlaps: [
    { path: "main.c", worktrees: ["committed", "editing"] },
    { path: "search", worktrees: ["editing", "queued"] },
  ],
});

scenario(
  "the overview, the open tasks and an agent's status say what each worktree holds",
  () =>
    withReview(async ({ ada, ben }) => {
      const top = tempDir();
      const trees = `${top}/my trees`;
      for (const [name, work] of Object.entries(WORK)) {
        await ada(`git worktree add -q '${trees}/${name}'; cd '${trees}/${name}'; ${work}`);
      }
      const listing = `find . '${trees}' -type f ! -path '*/objects/*' -printf '%p %T@\\n' | sort`;
      const before = await ada(listing);
      const screen = await ada(onTerminal("agentq status --worktrees"));
      assert.equal(/^committed.*/m.exec(screen)[0].length, 80);
      // Where the long subject is cut depends on the width of the ages.
      assert.equal(
        withoutAges(screen).replace(top, "TOP").replace(/(?<=customer).*(?=…)/, ""),
        OVERVIEW,
      );
      const document = worktreesDocument.parse(await ada.json("status --worktrees"));
      const worktrees = document.worktrees.map((
        { path: _, head: _head, changedAt: _at, ...rest },
      ) => rest);
      assert.deepEqual({ ...document, worktrees }, documentFor(trees));
      assert.equal(await ada(listing), before);

      assert.equal(withoutAges(await ben("agentq log --open")), OPEN);
      assert.match(
        await ben("agentq show 4"),
        /^task 4 failed: Add cart\n[^]*^worktree: failing$/m,
      );
      assert.match(await ben("agentq log --since 12h --long"), /^4 .* failing +Add cart$/m);
      assert.match(
        await ben("agentq stats"),
        /^Tasks: +2 of 5 landed\nTickets per task: 1.20 \(4 tasks needed 1 ticket, 1 task needed 2 tickets\)$/m,
      );
      const statusIn = (name) => ada(`cd '${trees}/${name}'; agentq status`);
      assert.match(
        await statusIn("queued"),
        /\nIn the queue\n +6 +queued +\(you\) +Add search .*\n +7 +queued +\(you\) +Add help .*\n\nThis worktree is behind main\.\n$/,
      );
      assert.doesNotMatch(await statusIn("repaired"), /\(you\)|tasks of|from this machine/);

      await ada(`${worktrees.at(-1).remove}; git worktree remove '${trees}/failing'`);
      assert.match(
        await ada("agentq status --worktrees"),
        /removed worktrees:\n {2}task 4 failed: Add cart\n/,
      );
      await ben("agentq cancel 4 --reason 'No longer needed'");
      assert.doesNotMatch(
        await ada("agentq status --worktrees; agentq log --open"),
        /Add cart|squashed/,
      );
    }),
);

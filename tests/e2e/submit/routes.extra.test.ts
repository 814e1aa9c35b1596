/** Every situation, on every route into the queue, must stop for the same reason and leave the same files on the branch. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { inTurn } from "../../helpers/size.ts";
import { isPush, withWorld } from "./world.ts";

/** Each submits HEAD, and returns the result or the error. */
const ROUTES = {
  "waiting": ({ ada }, flags) => ada.json(`submit ${flags}`),

  async "--no-wait and wait"({ ada }, flags) {
    const queued = await ada.json(`submit --no-wait ${flags}`);
    return queued.outcome === "queued" ? await ada.json(`wait ${queued.ticket}`) : queued;
  },

  async "offline and flush"({ ada, offline }, flags) {
    const saved = await offline(() => ada.json(`submit --offline --no-wait ${flags}`));
    if (saved.error) return saved;
    const { delivered, kept: [kept] } = await ada.json("flush");
    if (!kept) return await ada.json(`wait ${saved.ticket ?? delivered.at(-1).ticket}`);
    await ada(/agentq flush --drop \w+/.exec(kept.error.hint)?.[0] ?? "");
    return kept;
  },

  async "killed and rerun"({ ada, server }, flags) {
    const { child, done } = ada.start(`exec agentq submit ${flags}`);
    // The origin has applied the first push, and the submitter never learns of it.
    server.tamper = (exchange, body) => {
      if (isPush(exchange)) child.kill("SIGKILL");
      return { body };
    };
    await done;
    server.tamper = null;
    return await ada.json(`submit ${flags}`);
  },
};

const AMEND = "git rm -q stray; echo x > spec; git add -A; git commit -q --amend --no-edit";
const SET_ASIDE = /agentq sync( --set-aside \w+)+/;
const TOKEN = "ghp_" + "aB3dE5fG7hJ9kL1mN2pQ4rS6tU8vW0xY1zC3";

/** `stops` is the first submit's error or refusal. `repair` is a script, or finds the command in the hint. */
const SITUATIONS = {
  "an amend of landed work": {
    async arrange({ ada, ben }) {
      await ada("save Feature feature stray; agentq submit --no-wait");
      await ben("agentq land");
      await ada(AMEND);
    },
    stops: "needs-sync",
    repair: /agentq sync/,
    files: ["feature", "spec"],
  },
  "an amend of a waiting ticket": {
    arrange: ({ ada }) => ada(`save Feature feature stray; agentq submit --no-wait; ${AMEND}`),
    files: ["feature", "spec"],
  },
  "a commit made again after a soft reset": {
    arrange: ({ ada }) =>
      ada(`save Feature feature stray; agentq submit --no-wait
        git reset --soft HEAD~; git rm -qf stray; save Feature`),
    files: ["feature"],
  },
  "a replaced ticket that lands meanwhile": {
    async arrange({ ada, ben, server }) {
      await ada(`save Feature feature stray; agentq submit --no-wait; ${AMEND}`);
      server.intercept = async (exchange) => {
        if (!isPush(exchange)) return false;
        const { tamper } = server;
        server.intercept = server.tamper = null;
        await ben("agentq land");
        server.tamper = tamper;
        return false;
      };
    },
    stops: "needs-sync",
    repair: /agentq sync/,
    files: ["feature", "spec"],
  },
  "a rebased stack": {
    async arrange({ ada, ben }) {
      await ada("save First first; agentq submit --no-wait; save Second second");
      await ben("save Direct direct; git push");
      await ada("git pull --rebase");
    },
    files: ["direct", "first", "second"],
    titles: ["Direct", "First", "Second"],
  },
  "a force-push": {
    async arrange({ ada, ben }) {
      await ben("save Mistake mistake; git push");
      await ada("git pull; save Feature feature");
      await ben("git push -f origin HEAD~:main");
    },
    stops: "needs-sync",
    repair: /agentq sync( --set-aside \w+)*/,
    files: ["feature"],
  },
  "an urgent stack": {
    arrange: ({ ada }) =>
      ada("agentq pause --allow-urgent; save Slow slow; agentq submit --no-wait; save Fix fix"),
    flags: "--urgent",
    files: ["fix"],
  },
  "cancelled work": {
    async arrange({ ada, ben }) {
      await ada("save Release version; agentq submit --no-wait; save Grammar docs");
      await ben("agentq cancel 0");
    },
    stops: "earlier-work",
    repair: SET_ASIDE,
    files: ["docs"],
    titles: ["Grammar"],
  },
  "refused work": {
    async arrange({ ada, ben }) {
      await ada("save Broken broken.c; agentq submit --no-wait; save Grammar docs");
      await ben("agentq land");
      await ada("agentq wait 0", 1);
    },
    stops: "earlier-work",
    repair: SET_ASIDE,
    files: ["docs"],
  },
  "a secret": {
    arrange: ({ ada }) => ada(`echo TOKEN=${TOKEN} > .env; save Feature feature`),
    stops: "secret-found",
    repair: /agentq scrub/,
    files: ["feature"],
  },
  "a file that the origin finds too large": {
    arrange: ({ ada, origin }) =>
      ada(`git -C ${origin} config receive.maxInputSize 1m
        head -c 3000000 /dev/urandom > dump.db; save Feature feature`),
    stops: "push-refused",
    repair: /agentq scrub/,
    files: ["feature"],
  },
  "a conflict": {
    async arrange({ ada, ben }) {
      await ben("save Theirs shared; agentq submit");
      await ada("save Ours shared ours");
    },
    stops: "merge refused",
    repair: "agentq sync || true; printf 'Ours\\nTheirs\\n' > shared; agentq commit",
    files: ["ours", "shared"],
    titles: ["Theirs", "Ours"],
  },
  "a repeat": {
    arrange: ({ ada }) => ada("echo x > feature; agentq submit -m Feature --no-wait"),
    flags: "-m Feature",
    files: ["feature"],
    titles: ["Feature"],
  },
  "refused work that nobody has seen": {
    async arrange({ ada, ben }) {
      await ada("save Broken broken.c; agentq submit --no-wait; save Grammar docs");
      await ben("agentq land");
    },
    stops: "blocked by another task",
    repair: "agentq abandon 0 --keep-above",
    files: ["docs"],
  },
};

// A situation that must stop meets `flush`, which decides without the agent. Otherwise the routes take turns.
const OFFLINE = "offline and flush";
const ONLINE = Object.keys(ROUTES).filter((route) => route !== OFFLINE);

for (const [row, [situation, expected]] of Object.entries(SITUATIONS).entries()) {
  const routes = expected.stops
    ? [OFFLINE, ...inTurn(row + 2, ONLINE)]
    : inTurn(row + 1, Object.keys(ROUTES));
  for (const route of routes) {
    const submit = ROUTES[route];
    test(`${situation}: ${route}`, () =>
      withWorld(async (world) => {
        const { arrange, flags = "", stops, repair, files, titles } = expected;
        await arrange(world);
        let end = await submit(world, flags);
        if (stops) {
          assert.equal(end.error?.code ?? end.reason, stops, JSON.stringify(end));
          await world.ada(typeof repair === "string" ? repair : repair.exec(end.error.hint)[0]);
          end = await submit(world, flags);
        }
        assert.equal(end.outcome, "landed", JSON.stringify(end));
        assert.deepEqual(world.files(), files);
        if (titles) assert.deepEqual(world.titles(), titles);
      }));
  }
}

test("a saved amend replaces its ticket after its worktree is gone", () =>
  withWorld(async ({ ada, offline, files }) => {
    await ada(
      "git worktree add ~/task; cd ~/task; save Feature feature stray; agentq submit --no-wait",
    );
    await offline(() => ada(`cd ~/task; ${AMEND}; agentq submit --offline --no-wait`));
    await ada("git worktree remove ~/task; (cd; agentq flush); agentq land");
    assert.deepEqual(files(), ["feature", "spec"]);
  }));

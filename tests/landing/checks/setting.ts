/** A real origin and clones, and runners on them. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { hash } from "../../../src/platform/hash.ts";
import { createCloneWorkspace } from "../../../src/landing/lander/workspace/clone-workspace.ts";
import { landingRepository } from "../../../src/landing/queue/objects/landing-repository.ts";
import { until as waitFor } from "../../e2e/harness/scenario.ts";

export const signal = new AbortController().signal;

export async function openRunner({ origin: url, clone: dir, state, ...options }) {
  const clone = dir ? openRepository(dir) : null;
  const origin = await openOrigin(url, clone ? { repository: clone } : {});
  const filtering = await origin.offersFilters?.() ? "origin" : undefined;
  const repository = landingRepository(clone, join(state ?? "", "private.git"), [], filtering);
  const output = [];
  const workspace = createCloneWorkspace(origin, repository, {
    noTicketCommands: false,
    place: { clone, remote: "origin", branch: "main", isDefault: true },
    state,
    jobs: 1,
    onOutput: (chunk) => output.push(Buffer.from(chunk)),
    ...options,
  });
  const { runner } = workspace;

  /** Merges the candidates onto `base` in order, and describes one run of them all. */
  async function request(base, candidates, command, change = {}) {
    const tickets = candidates.map((candidate, n) => ticketFor(n, candidate, command));
    let [merge, checks] = [{ commit: base }, []];
    for (const ticket of tickets) {
      const onto = merge.commit;
      merge = await workspace.merge(ticket, onto, signal);
      checks = await runner.checksOf(ticket, onto, merge.tree, signal);
    }
    const ids = checks.map(({ id }) => id);
    const key = hash("sha256", merge.commit + ids);
    const range = { first: 0, last: tickets.length - 1, from: "f", target: "t" };
    const subject = { key, commit: merge.commit, ...range, checks: ids, control: false };
    return { subject, tree: merge.tree, base, tickets, checks, retries: 0, ...change };
  }

  async function finish(id) {
    await runner.untilEnd([id], signal);
    return runner.list().find((run) => run.id === id);
  }

  /** Starts a run and returns its id. */
  async function start(wanted) {
    // A detached run holds its job slot for a moment after its outcome is recorded.
    await waitFor("a job slot", () => runner.start(wanted, signal));
    return runner.list().findLast(({ subject }) => subject.key === wanted.subject.key).id;
  }

  return {
    ...{ workspace, runner, request, start, finish },
    run: async (wanted) => await finish(await start(wanted)),
    output: () => Buffer.concat(output).toString(),
  };
}

export function ticketFor(ticket, candidate, command, more = {}) {
  return {
    oid: "a".repeat(40),
    parents: ["b".repeat(40), candidate],
    seconds: 1_700_000_000,
    message: { kind: "ticket", ticket, candidate, submitter: "s", verify_cmd: command, ...more },
  };
}

export async function until(condition) {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}

export function isAlive(pid) {
  try {
    return !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
}

/** The numbers on a line that a check writes to `path`. */
export async function numbersIn(path) {
  await until(() => existsSync(path) && readFileSync(path, "utf8").endsWith("\n"));
  return readFileSync(path, "utf8").trim().split(" ").map(Number);
}

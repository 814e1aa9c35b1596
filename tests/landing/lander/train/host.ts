/** A simulated host. Its CI takes simulated time, and it fast-forwards the branch late, to whoever asks. */
import { AgentqError } from "../../../../src/errors.ts";
import { failsRequired, REQUIRED, RUN_MS } from "./machine.ts";

const BRANCH = "refs/heads/main";

export function createHost({ world, fake, objects, finished, started, retries = 0 }) {
  const clock = world.clock("host");
  const staged = new Map();
  const states = new Map();
  const subjects = new Map();
  const reruns = new Map();
  const statusOf = (commit) => ({
    state: states.get(commit) ?? "pending",
    checks: ["ci"],
    report: "ci: link",
  });

  function receive(oid) {
    if (fake.objects.has(oid)) return;
    const { tree, parents } = objects.parse(oid);
    for (const one of [oid, tree]) fake.objects.set(one, objects.all.get(one));
    parents.forEach(receive);
  }

  function start({ commit, tickets }) {
    if (staged.has(commit)) return;
    receive(commit);
    staged.set(commit, clock.wall());
    const [first, last] = [tickets[0], tickets.at(-1)].map(({ message }) => message.ticket);
    const subject = { commit, first, last, checks: [REQUIRED] };
    subjects.set(commit, subject);
    started.push({ machine: "host", subject });
    runCi(subject);
  }

  function runCi(subject) {
    const { commit } = subject;
    void clock.sleep(host.runMs).then(() => {
      if (host.isSilent) return;
      const failed = host.fails(objects.files(commit)) || null;
      states.set(commit, failed ? "failed" : "passed");
      finished.push({ machine: "host", subject, failed });
    });
  }

  const canRerun = (commit) =>
    states.get(commit) === "failed" && (reruns.get(commit) ?? 0) < retries;

  function rerun({ commit }) {
    if (!canRerun(commit) || !staged.has(commit)) return;
    reruns.set(commit, (reruns.get(commit) ?? 0) + 1);
    states.delete(commit);
    staged.set(commit, clock.wall());
    started.push({ machine: "host", subject: subjects.get(commit) });
    runCi(subjects.get(commit));
  }

  function publish({ commit }) {
    if (host.refuses(objects.files(commit))) {
      return { status: "rejected", error: new AgentqError("push-refused", "the host says no") };
    }
    void clock.sleep(world.random() * 3000).then(() => {
      const old = fake.refs.get(BRANCH);
      if (old === commit || !objects.contains(commit, old)) return;
      fake.refs.set(BRANCH, commit);
      fake.moves.push({ ref: BRANCH, old, new: commit, who: "host" });
    });
    return { status: "pending", why: "merging" };
  }

  const host = {
    staged,
    isSilent: false,
    runMs: RUN_MS,
    fails: failsRequired,
    /** Tests a commit that was pushed to the branch. */
    onPush: (commit) => runCi({ commit, checks: [] }),
    refuses: () => false,
    as: (who) => async () => {
      const remote = (call) => (argument) => world.turn(who).then(() => call(argument));
      return {
        checks: {
          start: (request, signal) =>
            world.clock(who).sleep(2000, signal).then(() => start(request)),
          poll: remote(() =>
            [...staged].map(([commit, startedAt]) => ({
              commit,
              startedAt,
              canRerun: canRerun(commit),
              ...statusOf(commit),
            }))
          ),
          cancel: remote(({ commit }) => staged.delete(commit)),
        },
        publisher: { publish: remote(publish) },
        rerun: remote(rerun),
        statusOf: remote(statusOf),
        admit: async () => null,
        recorded: async () => {},
      };
    },
  };
  return host;
}

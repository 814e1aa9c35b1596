/** A simulated host. Its CI takes simulated time, and it fast-forwards the branch late, to whoever asks. */
import { AgentqError } from "../../../src/errors.ts";
import { REQUIRED, RUN_MS } from "./machine.ts";

const BRANCH = "refs/heads/main";

export function createHost({ world, fake, objects, finished, started }) {
  const clock = world.clock("host");
  const staged = new Map();
  const states = new Map();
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
    started.push({ machine: "host", subject });
    void clock.sleep(RUN_MS).then(() => {
      if (host.isSilent) return;
      const failed = objects.files(commit).some((file) => file.startsWith("bad")) || null;
      states.set(commit, failed ? "failed" : "passed");
      finished.push({ machine: "host", subject, failed });
    });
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
    refuses: () => false,
    as: (who) => async () => {
      const remote = (call) => (argument) => world.turn(who).then(() => call(argument));
      return {
        checks: {
          start: (request, signal) =>
            world.clock(who).sleep(2000, signal).then(() => start(request)),
          poll: remote(() =>
            [...staged].map(([commit, startedAt]) => ({ commit, startedAt, ...statusOf(commit) }))
          ),
          cancel: remote(({ commit }) => staged.delete(commit)),
        },
        publisher: { publish: remote(publish) },
        statusOf: remote(statusOf),
        admit: async () => null,
        recorded: async () => {},
      };
    },
  };
  return host;
}

/** The parts from which the tests of the rules build a job's past. */
export const event = (type, more = {}) => ({ at: 0, type, ...more });

export const open = (cause, ticket, tip) =>
  event("opened", { round: { cause, ticket, tip, tree: "tree", briefing: "" } });

export const ended = (kind, changed = true, how = "exit") => {
  const outcome = { kind, how, words: "words", reason: "why", publicReason: "why", resetsAt: null };
  return event("ended", { report: { outcome }, changed, newFiles: [] });
};

export const ran = (...end) => [event("started", { digest: null }), ended(...end)];

export const stop = (kind, ticket = null) =>
  event("stopped", { stop: { kind, reason: "why", command: null }, ticket });

/** A task with one ticket in each of the states. */
export const task = (needs, ...states) => ({
  ...{ number: 0, state: states.at(-1), needs, reason: null, landed: null, onBranch: null },
  ...{ claimedBy: null, endedAt: null },
  tickets: states.map((state, ticket) => ({ ticket, state, candidate: `commit${ticket}` })),
});

export const factsOf = (job, task) => ({
  ...{
    retries: 0,
    hasToken: true,
    usedBy: null,
    isOutdated: false,
    taken: [],
    listed: new Set(["job", "p", "q"]),
  },
  ...{ id: "job", job, task, returns: 0, parents: [], excuse: null, now: 0, show: "show" },
  limits: { maxAttempts: 5, maxRepairs: 2, patienceMs: Infinity },
  approvalMs: 0,
  lastWait: null,
});

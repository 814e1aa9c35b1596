/** A fleet of simulated machines around one origin in memory, driven by the real protocol code. */
import { createChainReader } from "../../../../src/landing/queue/chain/chain.ts";
import { openQueue } from "../../../../src/landing/queue/chain/snapshot.ts";
import { beginHeadStart } from "../../../../src/landing/lander/loop/head-start.ts";
import { landQueue } from "../../../../src/landing/lander/loop/land-queue.ts";
import { waitForTicket } from "../../../../src/landing/lander/loop/wait-for-ticket.ts";
import { enqueue } from "../../../../src/landing/clone/enqueue/enqueue.ts";
import { createFakeOrigin } from "../../fake-origin.ts";
import { createWorld } from "../../world.ts";
import { createMachine, createObjects } from "./machine.ts";
import { createHost } from "./host.ts";

export const BRANCH = "refs/heads/main";
export const TTL = 10_000;

export function createFleet(seed, settings, files = ["base"], ttl = TTL) {
  const world = createWorld(seed);
  const fake = createFakeOrigin();
  const objects = createObjects();
  const finished = [];
  const started = [];
  const messages = [];
  fake.interference = { step: (_operation, who) => world.turn(who) };

  /** Pushes a commit past the queue. */
  function push(names) {
    const old = fake.refs.get(BRANCH) ?? null;
    const made = objects.commit(
      old ? [old] : [],
      [...old ? objects.files(old) : [], ...names],
      "outside\n",
    );
    for (const oid of [made, objects.parse(made).tree]) fake.objects.set(oid, objects.all.get(oid));
    fake.refs.set(BRANCH, made);
    if (old) fake.moves.push({ ref: BRANCH, old, new: made, who: "outside" });
    return made;
  }
  const base = push(files);
  const host = settings.hosted &&
    createHost({ world, fake, objects, finished, started, retries: settings.retries });
  const open = (who) => openQueue(fake.as(who), { namespace: "refs/weave", branch: "main" });
  const optionsOf = (who, machine, process) => {
    const workspace = machine.workspace(who, process);
    return {
      clock: world.clock(who),
      me: who,
      ttl,
      poll: 1000,
      attempts: 3,
      workshop: async () => workspace,
      signal: new AbortController().signal,
      onProgress: (text) => messages.push(text),
    };
  };

  return {
    world,
    fake,
    objects,
    base,
    host,
    finished,
    started,
    messages,
    push,
    open,
    optionsOf,
    run: (work) => world.run(work, { orderly: true, maxSteps: 100_000 }),
    machine: (name, options) =>
      createMachine(name, world, objects, settings, {
        host,
        onRun: (run) => finished.push(run),
        onStart: (run) => started.push(run),
        ...options,
      }),
    /** Queues a commit that adds `file` to `parent`, and returns its ticket's number. With the options of a `lander`, it has a head start. */
    async submit(
      who,
      file,
      { submitter = who, verifyCmd = null, parent = base, urgent, opened, after, ...more } = {},
    ) {
      const { queue, snapshot } = opened ?? await open(who);
      const candidate = objects.commit([parent], [...objects.files(parent), file], `${file}\n`);
      const draft = { candidate, submitter, verifyCmd, verifyTimeout: 60, submission: file };
      const { reservation, lander } = more;
      let headStart;
      const besidePush = lander && ((before, entries) => {
        headStart = beginHeadStart(queue, before, entries, lander);
        return headStart.onPushed;
      });
      const entry = await enqueue(queue, snapshot, {
        ...draft,
        submittedAt: world.clock(who).wall(),
        urgent,
        after,
        title: null,
        drops: [],
      }, {
        clock: world.clock(who),
        objects: objects.reader,
        reservation,
        besidePush,
      });
      await headStart?.finish(3000);
      return entry.message.ticket;
    },
    async wait(who, machine, ticket, { timeout = 1e12, process = {}, ...more } = {}) {
      const { queue } = await open(who);
      return await waitForTicket(queue, null, ticket, {
        ...optionsOf(who, machine, process),
        timeout,
        ...more,
      });
    },
    async land(who, machine, process = { detached: false }, more = {}) {
      const { queue, snapshot } = await open(who);
      return await landQueue(queue, snapshot, {
        ...optionsOf(who, machine, process),
        watch: false,
        ...more,
      });
    },
    /** The entries of a chain, oldest first. */
    async chain(name) {
      const chains = createChainReader({ ...fake.as("reader"), objects: fake.reader });
      const head = fake.refs.get(`refs/weave/main/${name}`);
      const entries = [];
      let at = head ? (await chains.read(name, [head]))[0] : null;
      for (; at; at = await chains.before(name, at)) entries.unshift(at);
      return entries;
    },
  };
}

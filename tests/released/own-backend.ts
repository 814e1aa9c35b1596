/** A program written for 0.2.0, which builds its own backend, messages and named queue. It must keep compiling. */
import {
  type Delivery,
  type Message,
  type NamedQueue,
  namedQueue,
  openBackend,
  type QueueBackend,
} from "../../mod.ts";
import type { Handler } from "../../src/queuefs/worker.ts";

const plain = ({ id, data, lease, attempts }: Delivery): Delivery =>
  Object.freeze({ id, data: new Uint8Array(data), lease, attempts });

/** Keeps its messages in `inner`, but knows nothing of delays or of a message's methods. */
function over(inner: QueueBackend): QueueBackend {
  const { kind, identity, create, remove, list, ack, fail, renew, peek } = inner;
  const { status, statuses, complete, messages, clear, recover, failed, close } = inner;
  return {
    ...{ kind, identity, create, remove, list, ack, fail, renew, peek },
    ...{ status, statuses, complete, messages, clear, recover, failed, close },
    label: "own",
    enqueue: (queue, all) => inner.enqueue(queue, all.map(({ id, data }) => ({ id, data }))),
    dequeue: async (queue, options) => (await inner.dequeue(queue, options)).map(plain),
    requeue: (queue, all, options) => inner.requeue(queue, all, { counted: options?.counted }),
    settleAndDequeue: async (queue, endings, options) => {
      const known = endings.map((end) =>
        end.how === "fail" ? end : { how: end.how, receipt: end.receipt }
      );
      const { settlements, deliveries } = await inner.settleAndDequeue(queue, known, options);
      return { settlements, deliveries: deliveries.map(plain) };
    },
  };
}

export async function ownBackend(): Promise<QueueBackend> {
  let backend = await openBackend("memory:");
  backend = over(backend);
  return backend;
}

export async function stubQueue(handler: Handler): Promise<NamedQueue> {
  const message: Message = { id: "a", data: new Uint8Array(1) };
  const delivery: Delivery = { ...message, lease: "1", attempts: 0 };
  await handler(delivery, { signal: new AbortController().signal, attempt: 1 });
  const real: NamedQueue = namedQueue(await ownBackend(), "q", { handler });
  return { ...real, dequeue: () => Promise.resolve(delivery) };
}

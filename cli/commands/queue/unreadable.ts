/** Warns of messages whose payload cannot be read. A queue that has lost its data would otherwise look empty. */
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { UNREADABLE } from "../../../src/queuefs/payload.ts";
import type { Context } from "../../context.ts";

/** Makes `dequeue`, `peek` and `messages` print a warning for each such message. */
export function withPayloadWarnings({ progress }: Context, backend: QueueBackend): QueueBackend {
  const warning = (fate: string) => (id: string, problem: string): void =>
    progress.warn(`the message ${quoted(id)} ${fate}: ${problem}`);
  const moved = warning("was moved to the dead letters");
  const found = warning("cannot be delivered");
  return {
    ...backend,
    dequeue: (queue, options) => backend.dequeue(queue, { onUnreadable: moved, ...options }),
    peek: (queue) => backend.peek(queue, { onUnreadable: found }),
    async messages(queue) {
      const all = await backend.messages(queue);
      for (const { id, data } of all) if (data === null) found(id, UNREADABLE);
      return all;
    },
  };
}

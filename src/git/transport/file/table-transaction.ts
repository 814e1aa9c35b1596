/** Completes a transaction of ref-transaction.ts in a reftable repository, where one table moves all the refs. */
import { Buffer } from "node:buffer";
import { ioError } from "../../../platform/fs/durable.ts";
import { readRefUncached, type RefDirectories } from "../../refs/refs.ts";
import { hasTableLog, stackOf } from "../../refs/reftable/read.ts";
import {
  changeStack,
  DEFAULT_STACK_SETTINGS,
  peeledTag,
  type StackChange,
} from "../../refs/reftable/write.ts";
import type { RefUpdate } from "../../types.ts";
import type { PreparedRefs, RefHost } from "./ref-transaction.ts";

/** @param targets updates of refs that are not symbolic, whose old values were compared under the stack's lock */
export function preparedTable(
  host: RefHost,
  dirs: RefDirectories,
  targets: readonly RefUpdate[],
  release: () => void,
): PreparedRefs {
  const { sharedMode, blockSize = DEFAULT_STACK_SETTINGS.blockSize } = host;
  const stack = stackOf(dirs, "HEAD");
  return {
    status: "prepared",
    release,
    commit() {
      let moved = 0;
      try {
        changeStack(
          stack,
          changeOf(host, dirs, targets),
          { blockSize, sharedMode },
          () => moved = targets.length,
        );
        return null;
      } catch (cause) {
        if (moved > 0) return { moved, cause };
        throw ioError("write refs in", stack, cause);
      } finally {
        release();
      }
    },
  };
}

function changeOf(host: RefHost, dirs: RefDirectories, targets: readonly RefUpdate[]): StackChange {
  const head = readRefUncached(dirs, "HEAD")?.target;
  const identity = Buffer.from(host.identity()).toString("latin1");
  return {
    refs: targets.map(({ ref, new: oid }) => ({
      name: ref,
      value: { oid },
      peeled: peeledTag(ref, oid, () => host.objects),
    })),
    logs: targets.flatMap(({ ref, old, new: oid }) =>
      (ref === head ? [ref, "HEAD"] : [ref])
        .filter((name) => host.logs(name) || hasTableLog(dirs, name))
        .map((name) => ({ name, old, new: oid, identity, message: "push" }))
    ),
  };
}

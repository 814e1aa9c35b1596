/** A push that is designed to fail, to learn whether policy would refuse it (`PushOptions.dryRun`). */
import { Buffer } from "node:buffer";
import { writePack } from "../../pack/pack-write.ts";
import type { ObjectReader, PushOptions, PushOutcome, RefUpdate } from "../../types.ts";
import { pushOver, type PushWire } from "./push.ts";
import { pushCommands, type PushReport, readPushReport } from "./receive-pack.ts";
import { advertisedFormat } from "./advertisement.ts";

/** Reasons that git gives before it compares old values. Any other may just mean the wrong old value. */
const POLICY = /hidden ref|declined|currently checked out/;
const UNLOCKABLE = /cannot lock ref '([^']*)': (Unable to create .*)/;

export async function dryRunOver(
  wire: PushWire,
  updates: readonly RefUpdate[],
  objects: ObjectReader,
  options: PushOptions,
): Promise<PushOutcome> {
  if (updates.some((update) => update.new !== update.old)) {
    return await pushOver(
      wire,
      updates,
      objects,
      options,
      (report) =>
        report.unpack === "ok"
          ? outcomeOf(report)
          : { status: "unknown", message: `${wire.name} could not unpack: ${report.unpack}` },
    );
  }
  const { signal } = options;
  const session = await wire.prepare(signal);
  const { capabilities } = session;
  const body = Buffer.concat([
    pushCommands(updates, capabilities),
    ...writePack(objects, [], { thin: false, format: advertisedFormat(capabilities, wire.name) }),
  ]);
  const reader = await session.send(body, { signal, onSent() {} });
  const report = await readPushReport(reader, capabilities, wire.name).finally(() =>
    session.leave()
  );
  return outcomeOf(report);
}

function outcomeOf(report: PushReport): PushOutcome {
  const refs = report.refused.filter(({ reason }) => POLICY.test(reason));
  if (refs.length === 0) {
    const [, ref, reason] = UNLOCKABLE.exec(report.remoteOutput()) ?? [];
    if (!ref || !reason) return { status: "lost", message: "a dry run", refs: [] };
    return { status: "refused", message: reason, remoteOutput: "", refs: [{ ref, reason }] };
  }
  // With a hidden ref, git also complains about the other refs' wrong values.
  const remoteOutput = report.remoteOutput().replace(/^error: cannot lock ref .*\n?/gm, "");
  return { status: "refused", message: refs[0]!.reason, remoteOutput, refs };
}

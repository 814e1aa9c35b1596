/** `agentq store init|check|unlock|gc`: the v2 store itself. */
import { existsSync } from "node:fs";
import { AgentqError, isAgentqError } from "../../src/errors.ts";
import { submissionsDirectory, withRemedy } from "../../src/landing/clone/outbox/submissions.ts";
import { absolutePath } from "../../src/platform/fs/directory.ts";
import { defaultStores } from "../../src/run/base/stores.ts";
import { unlockStore } from "../../src/store/lock/unlock.ts";
import { initStore, openStore } from "../../src/store/mod.ts";
import { shellWord } from "../../src/platform/process/shell-word.ts";
import type { Context } from "../context.ts";
import { escapeLine } from "../output/escape.ts";
import type { CommandModule, Flags } from "../args/spec.ts";
import { asStateUnavailable } from "../state.ts";

/** `--store DIR`, else the first store of `agentq queue` that exists. */
function storeRoot(context: Context, flags: Flags): string {
  if (typeof flags.store === "string") return absolutePath(flags.store);
  const stores = defaultStores(context);
  return stores.find((root) => existsSync(root)) ?? stores[0]!;
}

/** The outbox's store, or null if it does not exist. */
function submissionsRoot(context: Context): string | null {
  try {
    const root = submissionsDirectory(context.stateDirectory);
    return existsSync(root) ? root : null;
  } catch {
    return null; // With --store no state directory is needed.
  }
}

/** Wraps a command on an existing store. Without `--store`, it adds a hint that the outbox has a separate store. */
function onExisting(
  name: string,
  run: (context: Context, flags: Flags) => Promise<number>,
): CommandModule {
  return {
    async run(context, _args, flags) {
      const stores = flags.store === undefined ? defaultStores(context) : [];
      for (const root of stores.filter((root) => existsSync(root)).slice(1)) {
        context.progress.line(
          `Further queues are in a separate store. For that one, run: agentq store ${name} --store ${
            shellWord(root)
          }`,
        );
      }
      const own = submissionsRoot(context);
      if (own === null) return await run(context, flags);
      const pointer = flags.store === undefined &&
        "This machine's submissions are in a separate store. For that one, run: agentq store " +
          `${name} --store ${shellWord(own)}`;
      try {
        const code = await run(context, flags);
        if (pointer) context.progress.line(pointer);
        return code;
      } catch (error) {
        if (storeRoot(context, flags) === own) throw withRemedy(own, error);
        if (!pointer || !isAgentqError(error, "store-missing")) throw error;
        throw new AgentqError(error.code, error.message, {
          cause: error,
          hint: `${error.hint}\n${pointer}`,
          ...(error.details && { details: error.details }),
        });
      }
    },
  };
}

export const init: CommandModule = {
  async run(context, _args, flags) {
    const wanted = flags.store === undefined
      ? defaultStores(context)[0]!
      : storeRoot(context, flags);
    const report = await initStore(wanted, {
      allowOpenModes: flags["allow-open-modes"] === true,
      resumeAfterInspection: flags["resume-after-inspection"] === true,
    }).catch((error) => {
      throw flags.store === undefined ? asStateUnavailable(context.stateDirectory, error) : error;
    });
    const { root, storeId, movedAside } = report;
    context.print(
      { schema: "agentq.store-init/1", ...report },
      () =>
        `store ${storeId} in ${escapeLine(root)}` +
        (movedAside === null
          ? ""
          : `\nthe previous contents were moved to ${escapeLine(movedAside)}`),
    );
    return 0;
  },
};

export const check: CommandModule = onExisting("check", async (context, flags) => {
  const store = await openStore(storeRoot(context, flags));
  const report = await store.check();
  context.print({ schema: "agentq.store-check/1", root: store.root, ...report }, () => {
    const counts = `revision ${report.revision}, ${report.slots} messages, ` +
      `${report.failed} dead letters, ${report.orphans} orphans, ${report.stateBytes} bytes of state`;
    const findings = report.findings.map(({ level, path, message }) =>
      escapeLine(`${level}: ${path}: ${message}`)
    );
    return [`store ${store.storeId} in ${escapeLine(store.root)}`, counts, ...findings].join(
      "\n",
    );
  });
  return report.sound ? 0 : 1;
});

export const unlock: CommandModule = onExisting("unlock", async (context, flags) => {
  const ownerToken = flags["owner-token"] as string | undefined;
  const iHaveChecked = flags["i-have-checked"] === true;
  const root = storeRoot(context, flags);
  if (ownerToken !== undefined && !iHaveChecked) {
    throw new AgentqError("usage", "--owner-token needs --i-have-checked", {
      hint: "This removes the lock without proof that its owner has exited. First make sure that " +
        "no process uses the store.",
    });
  }
  const report = await unlockStore(root, { iHaveChecked, ownerToken });
  context.print(
    { schema: "agentq.store-unlock/1", root, ...report },
    () =>
      report.removed.length === 0
        ? "the store is not locked"
        : report.removed.map(({ path, ownerToken }) =>
          `removed ${escapeLine(path)} (${ownerToken})`
        )
          .join("\n"),
  );
  return 0;
});

export const gc: CommandModule = onExisting("gc", async (context, flags) => {
  const options = flags["recover-stale"] === true ? { recoverStale: true } : {};
  const store = await openStore(storeRoot(context, flags), options);
  const report = await store.gc();
  context.print(
    { schema: "agentq.store-gc/1", root: store.root, ...report },
    () =>
      [
        `removed ${report.objects} objects and ${report.files} other files`,
        ...report.left.map((why) => escapeLine(`not removed: ${why}`)),
      ].join("\n"),
  );
  return 0;
});

/** The landing queue's commands. Each passes its flags to the client, prints the result and returns an exit code. */
import {
  assertTaskOrKey,
  taskOrTicketName,
} from "../../src/landing/client/commands/presentation.ts";
import { spell } from "../../src/advice/spell.ts";
import { AgentqError, isAgentqError } from "../../src/errors.ts";
import { stateFlags } from "../../src/landing/client/call/context.ts";
import type { CallOptions, Client } from "../../src/landing/client/commands/mod.ts";
import type { ResultDocument } from "../../src/landing/client/commands/schemas.ts";
import { sourceOf } from "../args/settings.ts";
import { type CommandModule, STOPPED } from "../args/spec.ts";
import { command, exitOf, targetOf, ticketOrTask } from "../client-command.ts";
import { describeDoctor, describeFlush } from "../output/landing.ts";
import { withoutCredentials } from "../output/redact.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

/** A command that waits for one ticket and prints its result. */
function waiting(
  call: (
    client: Client,
    options: CallOptions<ResultDocument>,
    ticket: string | undefined,
  ) => Promise<ResultDocument>,
): CommandModule {
  return command(async ({ client, args, flags, options, print, describe }) => {
    const document = await call(client, {
      ...options,
      onResult: (result, { summary, branch }) =>
        print(result, (room) => summary ?? describe(result, { room, branch })),
    }, args[0]);
    const isHandedOver = document.outcome === "queued" && (flags["no-wait"] || flags.background);
    return isHandedOver ? 0 : exitOf(document);
  }, "short");
}

export const submit: CommandModule = waiting((client, options) => client.submit(options));

const waitForTicket: CommandModule = waiting((client, options, ticket) => {
  const { all: _all, leaveUnsubmitted: _leave, key, ...rest }: typeof options & {
    key?: string;
    all?: boolean;
    leaveUnsubmitted?: boolean;
  } = options;
  return key === undefined
    ? client.wait(ticketOrTask(ticket), rest)
    : client.wait({ ...rest, key });
});

export const wait: CommandModule = {
  async run(context, args, flags) {
    const named = [args[0], flags.key].filter((one) => one !== undefined);
    if (named.length === 0) {
      return await (await import("./tasks.ts")).wait.run(context, args, flags);
    }
    if (flags.all || named.length > 1) {
      throw new AgentqError("usage", "wait takes either a task, --key or --all");
    }
    return await waitForTicket.run(context, args, flags);
  },
};

export const revert: CommandModule = waiting((client, options, ticket) =>
  client.revert(...targetOf(ticket, options))
);

export const land: CommandModule = command(async (run) => {
  const { context, client, flags, options, print, describe } = run;
  let code = 0;
  await client.land({
    ...options,
    onResult: (one) =>
      print(
        one,
        (room) => one.schema === "agentq.result/1" ? describe(one, { room }) : "",
      ),
    onEnd: ({ why }) => code = why === "paused" || why === "left" ? 3 : 0,
  }).catch((error) => {
    // A signal is the usual way to end a watching lander.
    const isSignal = isAgentqError(error, "interrupted") && error.details?.signal !== undefined;
    if (!isSignal || !flags.watch || context.json) throw error;
    context.progress.line("The lander has stopped.");
    code = STOPPED;
  });
  return code;
}, "no check output");

export const flush: CommandModule = command(async ({ context, client, flags, options, print }) => {
  // Only the command line restricts a flush. Environment and config say where new submissions go.
  const scope = ["remote", "branch", "namespace"].filter((name) => sourceOf(flags, name) === null);
  const { kept, unusable = [] } = await client.flush({
    ...options,
    ...Object.fromEntries(scope.map((name) => [name, flags[name]])),
    onResult: (document, { summary }) =>
      print(document, () => summary ?? describeFlush(document, stateFlags(context))),
  });
  return kept.length + unusable.length === 0 ? 0 : 2;
});

export const cancel: CommandModule = command(async ({ client, args, options, print, describe }) => {
  let needsChanges = false;
  const { key, ...rest }: { key?: string } = options;
  assertTaskOrKey(args[0], key);
  const document = await client.cancel(key === undefined ? ticketOrTask(args[0]) : { key }, {
    ...rest,
    onResult: (_, details) => void (needsChanges = details.needsChanges === true),
  });
  if (document.schema === "agentq.result/1") {
    print(document, () => `too late: the ticket already has a result\n${describe(document)}`);
    return document.reason === "cancelled" ? 0 : 1;
  }
  const { ticket, number, cancelled, decision } = document;
  const name = taskOrTicketName(number, ticket);
  if (needsChanges) {
    print(document, () => `You have requested changes to ${name}. It stays open for a repair.`);
    return 0;
  }
  if (decision) {
    print(
      document,
      () => `${name} is ${decision.kind}. Its commits stay in the clone that made them.`,
    );
    return 0;
  }
  print(
    document,
    () =>
      cancelled
        ? `${name} is cancelled. Its commits stay in the clone that made them.`
        : `too late: ${name} is already on the branch, or is being published. A lander will record its result.`,
  );
  return cancelled ? 0 : 1;
});

export const pause: CommandModule = command(async ({ client, options, print }) => {
  await client.pause({
    ...options,
    onResult: (document) =>
      print(
        document,
        () =>
          `landing on ${document.branch} is paused` +
          (document.paused?.allowUrgent ? ", except for urgent tickets" : "") +
          `. To continue, run ${spell("resume")}`,
      ),
  });
  return 0;
});

export const resume: CommandModule = command(async ({ client, options, print }) => {
  const document = await client.resume(options);
  const from = document.acceptedTip === null ? "" : ` from ${shortOid(document.acceptedTip)}`;
  print(document, () => `landing on ${document.branch} has resumed${from}`);
  return 0;
});

export const doctor: CommandModule = command(async ({ client, flags, options, print }) => {
  const { settingsChecks } = await import("../args/check-settings.ts");
  const document = withoutCredentials(
    await client.doctor({ ...options, moreChecks: (clone) => settingsChecks(clone, flags) }),
  );
  print(document, () => describeDoctor(document));
  return document.ok ? 0 : 1;
});

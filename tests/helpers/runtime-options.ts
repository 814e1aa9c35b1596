import process from "node:process";

/** The options of Bun's engine and the source of the host's load that the runner has given this test, for an agent's environment. */
export const commandRuntimeOptions = (): Record<string, string | undefined> =>
  Object.fromEntries(
    Object.entries(process.env).filter(([name]) =>
      /^BUN_(GC|JSC)_|^AGENTQ_TEST_PROC_STAT$/.test(name)
    ),
  );

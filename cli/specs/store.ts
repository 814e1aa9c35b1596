/** The commands of the v2 store itself. */
import type { CommandSpec, FlagSpec } from "../args/spec.ts";

const STORE: FlagSpec = {
  name: "store",
  kind: "path",
  value: "DIR",
  description: "the store (default: this project's, or else the machine's)",
};

export const STORE_COMMANDS: readonly CommandSpec[] = [
  {
    path: ["store", "init"],
    summary: "Create a store",
    details:
      "Fails if the directory holds a store, a v1 queue or a partly initialised store. Existing\n" +
      "files are never reused or deleted.",
    flags: [
      STORE,
      {
        name: "allow-open-modes",
        kind: "boolean",
        description: "allow a file system without permissions (exFAT, some FUSE mounts)",
      },
      {
        name: "resume-after-inspection",
        kind: "boolean",
        argvOnly: true,
        description: "move a partly initialised store aside and create a new one",
      },
    ],
    examples: ["agentq store init --store /var/lib/jobs"],
    load: async () => (await import("../commands/store.ts")).init,
  },
  {
    path: ["store", "check"],
    summary: "Check a store for damage without changing it",
    details: "Exits 0 if the store is healthy, 1 if it has errors, and 2 if it cannot be read.",
    flags: [STORE],
    examples: ["agentq store check --json"],
    load: async () => (await import("../commands/store.ts")).check,
  },
  {
    path: ["store", "unlock"],
    summary: "Remove a lock whose owner has exited",
    details:
      "agentq asks the kernel whether the owner is dead, and never removes the lock of a process\n" +
      "that it knows is running. If it cannot tell, as after a reboot, pass --owner-token and\n" +
      "--i-have-checked.",
    flags: [
      STORE,
      {
        name: "owner-token",
        kind: "text",
        value: "TOKEN",
        argvOnly: true,
        description: "remove the lock with this token, without proof that its owner has exited",
      },
      {
        name: "i-have-checked",
        kind: "boolean",
        argvOnly: true,
        description: "confirm that no process is using the store",
      },
    ],
    examples: [
      "agentq store unlock",
      "agentq store unlock --owner-token 0123456789abcdef0123456789abcdef --i-have-checked",
    ],
    load: async () => (await import("../commands/store.ts")).unlock,
  },
  {
    path: ["store", "gc"],
    summary: "Delete payload files that no message refers to",
    flags: [STORE],
    examples: ["agentq store gc"],
    load: async () => (await import("../commands/store.ts")).gc,
  },
];

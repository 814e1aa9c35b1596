/** What `agentq hook` needs of the library. An idle call loads this file, so the rest is loaded on demand. */
export { dueTime, isDue } from "../../clone/tasks/due.ts";

export const loadNotices = (): Promise<typeof import("./tasks/notices/notice.ts")> =>
  import("./tasks/notices/notice.ts");

export const loadPrograms = (): Promise<typeof import("../../setup/init/agent-hook/programs.ts")> =>
  import("../../setup/init/agent-hook/programs.ts");

export const loadInstaller = (): Promise<typeof import("../../setup/init/agent-hook/install.ts")> =>
  import("../../setup/init/agent-hook/install.ts");

export const loadStateDirectory = (): Promise<
  typeof import("../../setup/init/state-directory.ts")
> => import("../../setup/init/state-directory.ts");

/** agentq, with its first SIGTERM repeated once it is heard (sooner, the two would merge) and while it is busy. */
import process from "node:process";
import { endRun } from "../../cli/output/write.ts";
import { runCommandLine } from "../../cli/run.ts";

const running = runCommandLine(process.argv.slice(2));
process.once("SIGTERM", () => {
  process.kill(process.pid, "SIGTERM");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
});
endRun(await running);

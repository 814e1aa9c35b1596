/** Entry point of the worker threads of edits-parallel.ts. Embedded by compile.sh. */
import { parentPort } from "node:worker_threads";
import { expectMuchWork } from "../../platform/jit.ts";
import { type EditsTask, runEditsTask } from "./edits-parallel.ts";

parentPort!.once("message", (task: EditsTask) => {
  expectMuchWork();
  parentPort!.postMessage(runEditsTask(task));
});

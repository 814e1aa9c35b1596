/** Prints warnings, and is killed at once. The arguments are the method, the count and, optionally, `quiet`. */
import process from "node:process";
import { createProgress } from "../../cli/output/progress.ts";

const [method, count, quiet] = process.argv.slice(2);
const progress = createProgress(quiet === "quiet", (text) => text);
progress.line("a notice");
for (let i = 0; i < Number(count); i++) progress[method](`it is saved${".".repeat(1000)}`);
process.kill(process.pid, "SIGKILL");

/** A program that uses the library: it starts one run, then exits or waits. */
import { openRunner } from "./setting.ts";

const { machine, base, candidate, command, stay } = JSON.parse(process.argv[2]);
const { request, start, finish } = await openRunner(machine);
const id = await start(await request(base, [candidate], command));
console.log(id);
if (stay) await finish(id);

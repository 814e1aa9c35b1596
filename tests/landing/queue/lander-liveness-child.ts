/** Creates the liveness file for NAME in DIR, prints "held", and waits to be killed. */
import process from "node:process";
import { landerLiveness } from "../../../src/landing/queue/lease/lander-liveness.ts";

const [directory, name] = process.argv.slice(2) as [string, string];
landerLiveness(directory).show(name);
console.log("held");
setInterval(() => {}, 60_000);

/**
 * Runs the sequential commands of one test file after another: `bun command-server.ts BUNDLE SOCKET`.
 *
 *   scripts/test/servers.ts ── begin a file, end it, check yourself ──▶ this process
 *   test ──▶ the stand-in for agentq ── its process id ──▶ this process, which reads /proc for the arguments
 *                                    ◀── output, exit code ─┘
 *
 * A command changes the environment and the directory of its process, so it must not share one with the test and its
 * servers. The stand-in becomes the real binary while another command is running, and for the commands not listed here.
 *
 * Each file has its own port, token and instance of agentq's modules. If a file leaves a command running, or has
 * changed the process, this server exits instead of serving another.
 */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { binary } from "./agent.ts";
import { replaceEnvironment } from "./in-process/environment.ts";
import { loadBundle, processState } from "./in-process/instances.ts";

/** These neither read standard input nor start agentq again. */
const COMMANDS =
  "abandon|cancel|clone|commit|diff|doctor|flush|init|land|log|pause|reopen|resume|revert|scrub|show|start|stats|status|submit|sync|wait";
// As in the binary, most code runs too briefly for compiling it to pay off.
Bun.unsafe.setJITPolicy(128);

const standIn = (port, token) =>
  `#!/bin/bash
case $1 in ${COMMANDS}) ;; *) exec '${binary()}' "$@" ;; esac
[ -t 1 ] && exec '${binary()}' "$@"
exec 3<>/dev/tcp/127.0.0.1/${port}
echo ${token} $$ >&3
while LC_ALL=C IFS= read -r -d '' -u 3 message; do
  case $message in
    busy) exec '${binary()}' "$@" 3>&- ;;
    exit*) exit "\${message:4}" ;;
    *) printf %b "\${message:1}" >&"\${message:0:1}" ;;
  esac
done
exit 70
`;

const escapeForPrintf = (data) =>
  Buffer.from(data).toString("latin1").replaceAll("\\", "\\\\").replaceAll("\0", "\\0000");

async function runFor(pid, { runInProcess }, send) {
  const read = (name) => readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0").slice(0, -1);
  const { status } = await runInProcess(read("cmdline").slice(2), {
    cwd: readlinkSync(`/proc/${pid}/cwd`),
    env: Object.fromEntries(read("environ").map((entry) => entry.split(/=(.*)/s))),
    withWaiters: true,
    onOutput: (descriptor, data) => send(descriptor + escapeForPrintf(data)),
  });
  return status;
}

function retire(reason: string): never {
  console.error(`The command server ends, because ${reason}.`);
  process.exit(0);
}

/** Writes a file's stand-in to `path`, and serves it until the result is called. */
async function serve(path: string, instance) {
  const token = randomUUID();
  let isBusy = false;
  const server = createServer(
    { noDelay: true },
    (socket) =>
      socket.on("error", () => {}).once("data", async (request) => {
        const [given, pid] = String(request).trim().split(" ");
        if (given !== token || !server.listening) return socket.destroy();
        if (isBusy) return socket.end("busy\0");
        isBusy = true;
        const send = (message) => socket.write(`${message}\0`, "latin1");
        const status = await runFor(pid, instance, send);
        isBusy = false;
        socket.end(`exit${status}\0`);
      }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  writeFileSync(path, standIn(server.address().port, token), { mode: 0o755 });
  return () => {
    if (isBusy) retire("a command is still running");
    server.close();
    instance.discard();
  };
}

const [bundle, socket] = process.argv.slice(2);
const createInstance = loadBundle(bundle);
const runner = connect(socket);
await once(runner, "connect");
const stateAtStart = processState();
let stopServing;
for await (const line of createInterface({ input: runner })) {
  const request = JSON.parse(line);
  if (request.is === "begin") {
    replaceEnvironment(request.env);
    stopServing = await serve(request.standIn, createInstance());
  } else if (request.is === "end") {
    stopServing();
  } else if (processState() !== stateAtStart) {
    retire(`its state has changed from ${stateAtStart} to ${processState()}`);
  }
  runner.write(`${process.pid}\n`);
}
process.exit(0);

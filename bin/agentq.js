#!/usr/bin/env node
/**
 * The `agentq` command of the npm package. It runs the bundle under the Bun that npm installed as an optional dependency,
 * and passes on stdio, signals and the exit code. It needs no install script. Where `prepare` has not run, it uses the
 * sources. It is CommonJS, because Node loads that sooner than a module.
 */
const { spawn } = require("node:child_process");
const { existsSync } = require("node:fs");
const { constants, devNull } = require("node:os");
const { join } = require("node:path");
const { installedBuns } = require("./buns.js");

function fail(message) {
  console.error(`agentq: ${message}`);
  console.error("hint: Install agentq again on this machine, with npm install --include=optional.");
  process.exit(2);
}

const bundle = join(__dirname, "../dist/bundle/cli/main.js");
const args = [
  // The current directory is the user's project. Its .env and bunfig.toml are not meant for agentq.
  "--no-env-file",
  `--config=${devNull}`,
  "--no-install",
  existsSync(bundle) ? bundle : join(__dirname, "../cli/main.ts"),
  ...process.argv.slice(2),
];
let child;

function start([bun, ...others]) {
  if (!bun) fail(`no Bun runtime for ${process.platform}-${process.arch} is installed`);
  child = spawn(bun, args, { stdio: "inherit" });
  child.on("error", (error) => {
    // An older npm installs the builds for both glibc and musl, and only one of them starts.
    if (others.length > 0) start(others);
    else fail(`cannot start Bun: ${error.message}`);
  });
  child.on("exit", (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
}

// Ctrl-C reaches both processes. agentq counts a repeat within half a second as the same signal.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.on(signal, () => child.kill(signal));
}
start(installedBuns());

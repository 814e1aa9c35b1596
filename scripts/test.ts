/**
 * The one test command. Runs every check and every test and ends with `N passed, N failed`.
 *
 *   npm test              everything: checks, unit tests under Bun and Deno, end-to-end tests
 *   deno task ok          the same without the end-to-end tests (--fast)
 *
 * Debian programs that tests need (scripts/debian-packages.txt) are installed when root; otherwise the
 * one apt line to run is printed and the run fails.
 */
import { spawn, spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import process from "node:process";

const root = resolve(import.meta.dirname!, "..");
const bin = (name: string) => join(root, "node_modules", ".bin", name);
const fast = process.argv.includes("--fast");
/** Generated cases are the same in every run unless AGENTQ_TEST_SEED says otherwise. */
const seed = process.env.AGENTQ_TEST_SEED === "random"
  ? String(Math.floor(Math.random() * 0x7fffffff))
  : process.env.AGENTQ_TEST_SEED ?? "20261130";
const env: NodeJS.ProcessEnv = {
  ...process.env,
  AGENTQ_TEST_SEED: seed,
  PATH: `${join(root, "node_modules", ".bin")}${delimiter}${process.env.PATH ?? ""}`,
  NO_COLOR: "1",
};
// What tests make has the modes that they expect, whatever the shell's mask is.
process.umask(0o022);
let passed = 0;
let failed = 0;

function which(program: string): boolean {
  const places = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return program.startsWith("/")
    ? existsSync(program)
    : places.some((place) => existsSync(join(place, program)));
}

/** Installs what is missing of scripts/debian-packages.txt; false when that can't be done. */
function debianPrograms(): boolean {
  const missing = () =>
    readFileSync(join(root, "scripts", "debian-packages.txt"), "utf8").split("\n")
      .map((line) => line.replace(/#.*/, "").trim().split(/\s+/))
      .filter((words) => words.length >= 2 && !which(words[0]!))
      .map((words) => words[1]!);
  let packages = [...new Set(missing())];
  if (packages.length === 0) return true;
  const install = ["install", "-y", "--no-install-recommends", ...packages];
  if (process.getuid?.() === 0 && which("apt-get")) {
    const options = {
      stdio: "inherit",
      env: { ...env, DEBIAN_FRONTEND: "noninteractive" },
    } as const;
    spawnSync("apt-get", ["update", "-q"], options);
    spawnSync("apt-get", ["-q", ...install], options);
    packages = [...new Set(missing())];
    if (packages.length === 0) return true;
  }
  console.error(`Missing programs. Run:\n  sudo apt-get install -y ${packages.join(" ")}`);
  return false;
}

interface Run {
  code: number;
  output: string;
  seconds: number;
}

/** Runs a command; its output is shown whole when it fails. */
function run(
  command: string,
  args: readonly string[],
  extra: NodeJS.ProcessEnv = {},
): Promise<Run> {
  const began = Date.now();
  return new Promise((done) => {
    const child = spawn(command, [...args], {
      cwd: root,
      env: { ...env, ...extra },
      stdio: ["ignore", "pipe", "pipe"],
    });
    const chunks: Uint8Array[] = [];
    child.stdout.on("data", (chunk) => chunks.push(chunk));
    child.stderr.on("data", (chunk) => chunks.push(chunk));
    const finish = (code: number, more = "") =>
      done({
        code,
        output: Buffer.concat(chunks).toString("utf8") + more,
        seconds: Math.round((Date.now() - began) / 1000),
      });
    child.on("error", (error) => finish(127, String(error)));
    child.on("close", (code, signal) => finish(code ?? 1, signal ? `killed by ${signal}\n` : ""));
  });
}

async function check(name: string, command: string, args: readonly string[]): Promise<boolean> {
  const result = await run(command, args);
  const good = result.code === 0;
  if (good) passed++;
  else failed++;
  console.log(`${good ? "ok    " : "FAILED"} ${name} (${result.seconds} s)`);
  if (!good) console.log(result.output);
  return good;
}

/** Why each test failed, said again at the end: of a long log, that is the part that is kept and read. */
const reasons: string[] = [];
const ENTITIES = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'", "#10": "\n" };

/** The name of a JUnit `testcase` that failed, and the start of its error. */
function reasonOf(testcase: string): string {
  const name = /\bname="([^"]*)"/.exec(testcase)?.[1] ?? "";
  const error = /<(?:failure|error)[^>]*>([^<]*)/.exec(testcase)?.[1] ?? "";
  return `${name}\n${error.slice(0, 1500)}`
    .replace(
      /&(lt|gt|amp|quot|apos|#10);/g,
      (_, entity: keyof typeof ENTITIES) => ENTITIES[entity],
    );
}

/** Counts a JUnit report; null when there is none to count. */
function count(report: string): { passed: number; failed: string[]; skipped: number } | null {
  if (!existsSync(report)) return null;
  const cases = readFileSync(report, "utf8").split("<testcase").slice(1);
  const skipped = cases.filter((one) => /<skipped/.test(one)).length;
  const bad = cases.filter((one) => /<failure|<error/.test(one)).map(reasonOf);
  return { passed: cases.length - bad.length - skipped, failed: bad, skipped };
}

/** What a suite printed, without the lines of tests that passed: what failed is easier to find. */
function withoutPasses(output: string): string {
  return output.split("\n").filter((line) => !/^\(pass\)| \.\.\. ok \(/.test(line)).join("\n");
}

/** Runs one suite; a crash, or a suite that ran no test, counts as one failure. */
async function suite(
  name: string,
  command: string,
  args: (report: string) => readonly string[],
): Promise<void> {
  // Test runners skip exit handlers, so what tests leave is removed here. Some act as other users.
  const scratch = mkdtempSync(join(tmpdir(), "aq"));
  chmodSync(scratch, 0o1777);
  const report = join(scratch, "junit.xml");
  const result = await run(command, args(report), { TMPDIR: scratch });
  const counts = count(report);
  await rm(scratch, { recursive: true, force: true }).catch((error) =>
    console.log(`left behind: ${error}`)
  );
  const ran = counts ? counts.passed + counts.failed.length : 0;
  passed += counts?.passed ?? 0;
  let bad = counts?.failed.length ?? 0;
  if (ran === 0 || (bad === 0 && result.code !== 0)) bad += 1;
  // A skipped test shows nothing: it counts against the run.
  bad += counts?.skipped ?? 0;
  failed += bad;
  reasons.push(...(counts?.failed ?? []).map((reason) => `FAILED in ${name}: ${reason}`));
  console.log(
    `${bad === 0 ? "ok    " : "FAILED"} ${name}: ${counts?.passed ?? 0} passed, ${
      counts?.failed.length ?? 0
    } failed, ${counts?.skipped ?? 0} skipped (${result.seconds} s)`,
  );
  if (bad > 0) console.log(withoutPasses(result.output).slice(-100_000));
}

/** Short-lived processes: one that has run many files collects garbage and starts programs slowly. */
const SHARDS = 16;
/** One more than a small machine has cores, since tests also wait: for servers, disks and timeouts. */
const LANES = 3;

/** The test files whose path below tests/ matches, dealt out evenly. */
function shards(pattern: RegExp): string[][] {
  const files = readdirSync(join(root, "tests"), { recursive: true }).map(String)
    .filter((file) => file.endsWith(".test.ts") && pattern.test(file)).sort()
    .map((file) => `./tests/${file}`);
  return Array.from({ length: SHARDS }, (_, shard) => files.filter((_, i) => i % SHARDS === shard));
}

async function main(): Promise<number> {
  if (!debianPrograms()) {
    console.log("\n0 passed, 1 failed");
    return 1;
  }
  const deno = bin("deno");
  const bun = bin("bun");
  console.log(`seed of generated cases: ${seed} (AGENTQ_TEST_SEED)`);
  await check("format", deno, ["fmt", "--check", "--quiet"]);
  await check("lint", deno, ["lint", "--quiet"]);
  await check("types", deno, [
    "check",
    "--quiet",
    "mod.ts",
    "cli/",
    "src/",
    "scripts/",
    "bench/",
    "tests/",
  ]);
  await check("import arrows", bun, ["scripts/arrows.ts"]);
  await check("generated docs", bun, ["scripts/docs.ts", "--check"]);
  const built = await check("compile", "sh", ["./compile.sh"]);
  const jobs = (name: string, pattern: RegExp, command: string, args: readonly string[]) =>
    shards(pattern).map((files, i) => () =>
      suite(`${name}, ${i + 1} of ${SHARDS}`, command, (report) => [
        "test",
        ...command === bun
          ? ["--reporter=junit", `--reporter-outfile=${report}`]
          : [`--junit-path=${report}`],
        ...args,
        ...files,
      ])
    );
  const unit = /^(?!e2e\/|services\/)/;
  const preload = "--preload=./tests/helpers/seed.ts";
  const waiting = [
    ...jobs("unit tests under Deno", unit, deno, ["-A", preload, "--no-check", "--quiet"]),
    ...jobs("unit tests under Bun", unit, bun, [preload, "--timeout=300000"]),
    ...fast || !built
      ? []
      : jobs("end-to-end tests of the binary", /^e2e\//, bun, ["--timeout=300000"]),
  ];
  await Promise.all(Array.from({ length: LANES }, async () => {
    while (waiting.length > 0) await waiting.shift()!();
  }));
  for (const reason of reasons.slice(0, 20)) console.log(`\n${reason}`);
  console.log(`\n${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exit(await main());

/**
 * The CPU seconds that `readList` needs to read or refuse lists of about 28 MB. Each has a process of its own,
 * which is stopped after ten. Only lists within the limits should take more than five.
 *
 *   bun bench/list-limits.ts [PART OF A NAME...]
 */
import { spawnSync } from "node:child_process";
import process from "node:process";
import { readList } from "../src/run/list/read.ts";

const BYTES = 28_000_000;
const MAX_CPU_SECONDS = 10;

const fill = (piece: string, bytes = BYTES): string => piece.repeat(bytes / piece.length);
const lines = (count: number, line: (n: number, padding: number) => string): string =>
  Array.from({ length: count }, (_, n) => line(n, BYTES / count - 40)).join("\n");
const words = (bytes: number): string => fill("some words ", bytes);
const marks = (bytes: number): string => fill("*a* [b](c) ", bytes);
const issue = (n: number, fields: object): string =>
  JSON.stringify({ number: n, title: `Job ${n}`, ...fields });
const deep = (text: string, levels: number): string =>
  `${Array.from({ length: levels }, (_, n) => `${"  ".repeat(n)}- ${text}\n`).join("")}`;

const LISTS: Record<string, () => string> = {
  "markdown: 10,000 jobs": () => lines(10_000, (n, size) => `- [ ] Job ${n}\n  ${words(size)}`),
  "markdown: 10,000 long titles": () => lines(10_000, (n, size) => `- [ ] ${n} ${marks(size)}`),
  "markdown: 10,001 long titles": () => lines(10_001, (n, size) => `- [ ] ${n} ${marks(size)}`),
  "markdown: 190,000 jobs": () => lines(190_000, (n, size) => `- [ ] ${n} ${marks(size)}`),
  "markdown: 190,000 ticked": () => lines(190_000, (n, size) => `- [x] ${n} ${marks(size)}`),
  "markdown: ticked, then too many": () =>
    lines(190_000, (n, size) => `- [${n < 170_000 ? "x" : " "}] ${n} ${marks(size)}`),
  "markdown: headings, then too many": () =>
    lines(190_000, (n, size) => `${n < 170_000 ? "#" : "- [ ]"} ${n} ${marks(size)}`),
  "markdown: sections": () => lines(60_000, (n, size) => `## ${n} ${marks(size)}\n- [ ] A`),
  "markdown: too many lines": () => fill("- [ ] A\n"),
  "markdown: a huge title": () => `- [ ] ${marks(BYTES)}`,
  "markdown: a huge title of brackets": () => `- [ ] ${fill("[")}`,
  "markdown: a huge ticked title": () => `- [x] ${marks(BYTES)}\n- [ ] A`,
  "markdown: a huge heading": () => `# ${marks(BYTES)}\n- [ ] A`,
  "markdown: a huge detail": () => `- [ ] A\n  ${words(BYTES)}`,
  "markdown: a huge line of spaces": () => `- [ ] A\n  a${fill(" ")}b`,
  "markdown: a huge line of bars": () => `${fill("| ")}\n- [ ] A`,
  "markdown: a table": () =>
    `|a|b|\n|-|-|\n${lines(190_000, (_, size) => fill("|a", size))}\n- [ ] A`,
  "markdown: a wide table": () =>
    `${fill("|a", 2e4)}\n${fill("|-", 2e4)}\n${lines(1390, () => fill("|a", 2e4))}\n- [ ] A`,
  "markdown: a long heading over ticks": () =>
    `# ${words(60_000)}\n${lines(190_000, (n) => `- [x] ${n}`)}`,
  "markdown: deep bullets": () => `${fill("- ")}[ ] A`,
  "markdown: deep quotes": () => `${fill(">")} - [ ] A`,
  "markdown: many deep lines": () => lines(190_000, (n, size) => `${fill("- ", size)}[ ] ${n}`),
  "markdown: many deep quotes": () => lines(190_000, (n, size) => `${fill(">", size)}- [ ] ${n}`),
  "markdown: many nested bullets": () =>
    `${lines(190_000, (n) => `${"- ".repeat(19)}${n}`)}\n${deep("[ ] A", 25)}`,
  "markdown: lazy quotes": () =>
    `${fill("> ", 80)}a\n${lines(190_000, (_, size) => words(size))}\n- [ ] A`,
  "markdown: an open definition": () => `[${lines(190_000, (_, size) => words(size))}\n- [ ] A`,
  "plain: 10,000 jobs": () => lines(10_000, (n, size) => `${n} ${words(size)}`),
  "plain: 10,001 jobs": () => lines(10_001, (n, size) => `${n} ${words(size)}`),
  "plain: 190,000 jobs": () => lines(190_000, (n, size) => `${n} ${words(size)}`),
  "plain: too many lines": () => fill("a\n"),
  "plain: a huge line": () => words(BYTES),
  "plain: blank lines": () => `a${fill("\n")}b`,
  "plain: carriage returns": () => fill("a\r"),
  "plain: escapes": () => fill("a\x1b[1m"),
  "plain: digits": () => fill("1"),
  "json: 10,000 jobs": () =>
    `[${lines(10_000, (n, size) => `${issue(n, { body: words(size) })},`).slice(0, -1)}]`,
  "json: too many": () => `[${lines(700_000, (n) => `${issue(n, {})},`).slice(0, -1)}]`,
  "json: closed": () => lines(500_000, (n) => issue(n, { state: "closed" })),
  "json: closed without ids": () => fill('{"title":"a","state":"done"}\n'),
  "json: closed, then too many": () =>
    lines(500_000, (n) => issue(n, n < 480_000 ? { state: "closed" } : {})),
  "json: empty objects": () => `[${fill("{},")}{}]`,
  "json: empty arrays": () => fill("[]\n"),
  "json: numbers": () => `[${fill("1,")}1]`,
  "json: cut off": () => `[${fill("{},")}`,
  "json: a huge title": () => issue(1, { title: words(BYTES) }),
  "json: a huge body": () => issue(1, { body: fill("a\n", BYTES / 1.5) }),
  "json: a huge field": () => `{"title":"A","a":[${fill("1,")}1]}`,
  "json: many fields": () => `{"title":"A",${lines(2_000_000, (n) => `"${n}a":1,`)}"z":1}`,
  "json: fields, then too many": () =>
    lines(10_001, (n, size) => `{"title":"${n}","a":[${fill("1,", size)}1]}`),
  "json: deep": () => fill("["),
  "json: deep, then text": () => `${fill("[")}a`,
  "json: deep objects": () => fill('{"a":'),
};

function measure(name: string): string {
  const content = LISTS[name]!();
  const before = process.cpuUsage();
  let answer: string;
  try {
    const list = readList(content, "list", {
      jobHeading: name.endsWith("sections") ? 2 : undefined,
    });
    answer = `${list.length} open, ${list.source.closed.length} closed`;
  } catch (error) {
    answer = (error as Error).message.slice(0, 80);
  }
  const { user, system } = process.cpuUsage(before);
  return `${((user + system) / 1e6).toFixed(1).padStart(5)} s  ${answer}`;
}

const parts = process.argv.slice(2);
if (parts[0] === "--one") console.log(measure(parts[1]!));
else {
  for (const name of Object.keys(LISTS)) {
    if (parts.length > 0 && !parts.some((part) => name.includes(part))) continue;
    const script = `ulimit -t ${MAX_CPU_SECONDS}; exec "$@"`;
    const args = ["-c", script, "sh", process.execPath, import.meta.filename!, "--one", name];
    const answer = String(spawnSync("sh", args).stdout).trimEnd();
    console.log(name.padEnd(38), answer || `no answer in ${MAX_CPU_SECONDS} s`);
  }
}

/**
 * Compares the workflows that agentq expects with GitHub's own reading of the same files.
 *
 *     npm install --prefix DIR @actions/workflow-parser@0.3.61
 *     bun bench/expected-workflows.ts --parser DIR REPO… [--limit N]
 *
 * Each of the last commits of a repository stands for one squashed ticket on its first parent. GitHub's parser reads the
 * triggers. It does not evaluate their filters, so regular expressions do that here, independently of agentq's matcher.
 * `pull_request_target` is compared as if it had run on the tip.
 */
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { openObjectStore } from "../src/git/objects/odb.ts";
import { readCiFiles } from "../src/landing/lander/hosts/expected/files.ts";
import { eventsThatStart, type Proposal } from "../src/landing/lander/hosts/expected/workflows.ts";

type Filters = Partial<Record<string, string[]>>;
type Events = Partial<Record<string, Filters>>;

const { values, positionals } = parseArgs({
  options: { parser: { type: "string", default: "." }, limit: { type: "string", default: "100" } },
  allowPositionals: true,
});
const parser = await import(
  resolve(values.parser, "node_modules/@actions/workflow-parser/dist/index.js")
);

/** Null if GitHub's parser rejects the file. */
async function eventsIn(name: string, content: string): Promise<Events | null> {
  const { context, value } = parser.parseWorkflow(
    { name, content },
    new parser.NoOperationTraceWriter(),
  );
  if (context.errors.getErrors().length > 0) return null;
  return (await parser.convertWorkflowTemplate(context, value)).events ?? null;
}

const WILDCARDS: Readonly<Record<string, string>> = { "**/": "(.*/)?", "**": ".*", "*": "[^/]*" };

function isSelected(patterns: readonly string[], name: string): boolean {
  return patterns.reduce((selected, pattern) => {
    const source = pattern.replace(/^!/, "")
      .replace(/\*\*\/?|[*.(){}|^$]/g, (part) => WILDCARDS[part] ?? `\\${part}`);
    return new RegExp(`^${source}$`).test(name) ? !pattern.startsWith("!") : selected;
  }, false);
}

function starting(events: Events, { base, source, paths }: Proposal): string[] {
  return ["pull_request", "pull_request_target", "push"].filter((event) => {
    const filters = events[event];
    if (!filters || filters.types?.includes("opened") === false) return false;
    const has = (key: string) => filters[key] ?? filters[`${key}-ignore`];
    const passes = (key: string, name: string): boolean =>
      isSelected(filters[key] ?? ["**"], name) && !isSelected(filters[`${key}-ignore`] ?? [], name);
    if (event === "push" && has("tags") && !has("branches")) return false;
    return passes("branches", event === "push" ? source : base) &&
      (!has("paths") || paths!.some((path) => passes("paths", path)));
  });
}

const total = { agreed: 0, all: 0, started: 0 };
const parsed = new Map<string, Events | null>();
for (const repository of positionals) {
  const git = (...args: string[]): string =>
    execFileSync("git", ["-C", repository, ...args], { encoding: "utf8" }).trim();
  const objects = openObjectStore(`${git("rev-parse", "--absolute-git-dir")}/objects`);
  const base = git("rev-parse", "--abbrev-ref", "HEAD");
  const range = ["--first-parent", "--min-parents=1", `--max-count=${values.limit}`, "HEAD"];
  const differences = new Set<string>();
  for (const line of git("rev-list", "--parents", ...range).split("\n")) {
    const [commit, tip] = line.split(" ") as [string, string];
    const { workflows, changed: paths } = readCiFiles(objects, "github", tip, commit);
    const proposal: Proposal = {
      base,
      source: "agentq/staged",
      activity: "opened",
      paths,
      isOneCommit: true,
    };
    for (
      const [, blob, path] of git("ls-tree", commit, ".github/workflows/").matchAll(
        /^100\d+ blob (\w+)\t(.*\.ya?ml)$/gm,
      )
    ) {
      if (!parsed.has(blob!)) parsed.set(blob!, await eventsIn(path!, git("show", blob!)));
      const [events, workflow] = [parsed.get(blob!), workflows.get(path!)];
      const theirs = events ? starting(events, proposal).join() : "";
      const ours = workflow ? eventsThatStart(workflow, proposal).join() : "";
      total.all++;
      if (theirs) total.started++;
      if (ours === theirs) total.agreed++;
      else {differences.add(
          `${path} (${blob!.slice(0, 12)}): agentq ${ours}, GitHub ${events ? theirs : "invalid"}`,
        );}
    }
  }
  objects.close();
  console.log([`${repository}: ${differences.size} files differ`, ...differences].join("\n  "));
}
console.log(
  `${total.agreed} of ${total.all} decisions agree, on ${parsed.size} versions of workflows. ${total.started} start a run.`,
);

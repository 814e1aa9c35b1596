/** The jobs of a night on the page of `report`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import type { ShownJob } from "../../../src/run/show/shown-job.ts";
import { nightSection } from "../../../src/run/show/page/night.ts";
import { renderPage } from "../../../src/landing/reports/page.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "../run/world.ts";
import { launchChromium } from "./browser.ts";
import { jobRow } from "./job-rows.ts";

const TOKEN = `ghp_${"a1B2c3D4e5F6".repeat(3)}`;
const MARKUP = `</pre><img src=x><script>document.title="ran"</script>&amp;${"w".repeat(200)}`;

scenario("the page opens with the night, keeps text as text, and fits a phone", async () => {
  const world = await night(`echo '${MARKUP} ${TOKEN}'
    case $id in
      edit) echo '${MARKUP}' > 'né w'; rm list ;;
      asks) echo ${TOKEN} > key; echo 'Which port? ${TOKEN}' > .agentq-blocked ;;
    esac`);
  await world.enqueue("edit", "Replace the <b>list</b>");
  await world.enqueue("asks");
  await world.run(1);
  const { path } = await runJson(world.ada, ["report", "--out", "r.html"]);
  assert.ok(!readFileSync(path, "utf8").includes(TOKEN));

  const browser = await launchChromium();
  try {
    // Without the page's own policy, so that the escaping alone is tested.
    const page = await browser.newPage({ bypassCSP: true, viewport: { width: 390, height: 800 } });
    const requests = [];
    page.on("request", (request) => requests.push(request.url()));
    await page.goto(pathToFileURL(path).href);
    assert.deepEqual(requests, [pathToFileURL(path).href]);
    assert.equal(await page.locator("img, script, [src]").count(), 0);
    assert.equal(
      await page.locator("h2").first().innerText(),
      "The night: 1 of 2 jobs landed, 1 needs a person · 1 marked",
    );
    assert.doesNotMatch(await page.innerText("body"), /Nothing here needs a person/);
    const [asks, edit] = await page.locator(".job").allInnerTexts();
    assert.match(asks, /Which port\?[^]*Answer it: agentq queue failed retry night asks/);
    for (const text of ["<b>list</b>", MARKUP, "deleted: list", "agentq revert --key edit"]) {
      assert.ok(edit.includes(text), `${text} in ${edit}`);
    }

    const added = page.locator(".marked pre ins");
    assert.equal(await added.isVisible(), false);
    for (const file of await page.locator(".file summary").all()) await file.click();
    assert.equal((await added.innerText()).trim(), `+${MARKUP}`);
    assert.equal((await page.innerText(".marked pre del")).trim(), "-0");
    assert.equal((await page.innerText(".person pre ins")).trim(), "+…");
    const overflows = await page.$$eval(
      "html, .job",
      (all) => all.map(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth),
    );
    assert.deepEqual(overflows, [0, 0, 0]);

    await page.click(".marked .action code");
    assert.equal(
      await page.evaluate("String(getSelection())"),
      "agentq revert --key edit --branch main",
    );
  } finally {
    await browser.close();
  }
});

scenario("200 large jobs fit into 5 MB, and urgent jobs and small diffs stay", async () => {
  const { stats } = await runJson(makeAgent(makeOrigin()), ["report", "--out", "r.html"]);
  const hostile = "<&'".repeat(5000);
  const large = `+${hostile.slice(0, 90)}\n`.repeat(200);
  const hunks = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`${i}<&`, large]));
  const words = { title: hostile, summary: hostile, reason: hostile };
  const marks = Array.from({ length: 4 }, () => ({ kind: "denied", items: [hostile] }));
  const jobs = [
    ...Array.from({ length: 5 }, (_, i) => jobRow(`plain-${i}`, { a: "+a\n" })),
    ...Array.from({ length: 198 }, (_, i) => jobRow(`${i}`, hunks, { ...words, marks })),
    jobRow("small", { a: "+a small diff\n" }, {
      state: "failed",
      hasFailed: true,
      isRecent: false,
    }),
    jobRow("marked", { a: `+a marked diff\n${large}` }, {
      marks: [{ kind: "deleted", items: ["a"] }],
    }),
  ];
  const section = (bytes) => nightSection(jobs, bytes);
  const page = renderPage(stats, [], 0, undefined, { jobs: { needsPerson: true, section } });
  assert.ok(Buffer.byteLength(page) <= 5_000_000, `${Buffer.byteLength(page)} bytes`);
  const texts = ["Not shown: 5 jobs", "a small diff", "a marked diff", "show --key marked --patch"];
  for (const text of texts) assert.ok(page.includes(text), text);
  assert.ok(!page.includes("plain-"));
});

scenario("the page says why a diff is not whole, and folds older jobs", async () => {
  const render = (lines: string, rest: Partial<ShownJob> = {}): string =>
    nightSection([jobRow("one", { a: lines }, rest)], 5_000_000).source;
  assert.doesNotMatch(render("+a\n"), /--patch|<details id="older"/);
  assert.match(render("+a\n".repeat(50_000)), /is cut[^]*show --key one --patch/);
  assert.match(render(`+${"a".repeat(2000)}\n`), /is cut/);
  assert.match(render("", { readDiff: () => "" }), /too large to keep[^]*--patch/);
  assert.match(render("", { readDiff: () => null, task: null }), /no longer kept[^]*--status/);
  assert.match(render("+a\n", { isRecent: false }), /1 older job<\/summary><article/);
  // Only a line feed ends a line, so a file cannot end its own diff early.
  assert.match(render("+a\rdiff --git a/b b/b\n+last\n"), /\+last/);
});

scenario("a card says why its job stopped, and the heading counts one night", async () => {
  const render = (...rows: Partial<ShownJob>[]): string =>
    nightSection(rows.map((row, i) => jobRow(`job-${i}`, {}, row)), 5_000_000).source;
  const failed = { state: "failed", outcome: "dead-letter", failed: "f", hasFailed: true } as const;
  assert.match(
    render({ ...failed, failure: "<b>: 1 failed" }),
    /<pre class="failure">[^<]+: 1 failed<\/pre><details>/,
  );

  const asks = { ...failed, state: "needs-person", blocked: "Port?", reason: "Port?" } as const;
  assert.equal(render({ ...asks, summary: "Port?" }).match(/Port\?/g).length, 1);
  assert.match(render({ ...asks, summary: "I ask." }), /<details>.*I ask\.<\/p><\/details>/);

  const waits = { state: "waiting", outcome: "unfinished", waitsFor: "job-0" } as const;
  const card = render(asks, waits).split("<article").at(-1);
  assert.match(card, /It waits for: Do job-0/);
  assert.doesNotMatch(card, /class="action/);

  const old = { ...failed, isRecent: false, nightCostUsd: null };
  const aside = { ...failed, hasFailed: false, isSetAside: true, nightCostUsd: null };
  const [shown, folded] = render({ costUsd: 9 }, old, aside).split('<details id="older">');
  assert.match(shown, /The night: 1 of 1 job landed · \$0\.25<[^]*Do job-1/);
  assert.match(folded, /1 older job[^]*Do job-2/);
});

/** Redraws docs/night.png from a night with a scripted agent. Run ./compile.sh, then this file with Bun. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { launchChromium } from "./browser.ts";

const priceTest = (total: string): string =>
  `. src/price.sh\n\n# 19% tax on 9.99\ntest "$(with_tax 999)" = ${total}\n`;
const PROJECT = {
  "agentq.json": JSON.stringify({
    requires: "0.17",
    verify: "for file in tests/*.sh; do sh -e $file || exit; done",
  }),
  "README.md": "# Shop\n\nPrices are in cents.\n",
  "src/price.sh": "with_tax() { echo $((($1 * 119 + 50) / 100)); }\n",
  "src/cart.sh": "count() { echo $#; }\n",
  "src/shipping.sh": "shipping() { echo 490; }\n",
  "tests/price.sh": priceTest("1189"),
};

/** The files that one start of the agent writes, and its last words. */
type Start = [files: Record<string, string>, words: string];

const JOBS: [id: string, title: string, first: Start, repair?: Start][] = [
  ["issue-41", "Accept gift cards at checkout", [
    {
      ".agentq-blocked":
        "Should a gift card expire? The issue says a year, but the terms say never.",
    },
    "I have changed nothing yet.",
  ]],
  ["issue-42", "Simplify the tax calculation", [
    { "src/price.sh": "with_tax() { echo $(($1 * 119 / 100)); }\n" },
    "I removed a needless term from with_tax.",
  ], [{ "tests/price.sh": priceTest("1188") }, "All tests pass."]],
  ["issue-43", "Ship orders from 50 euros for free", [{
    "src/shipping.sh": "shipping() {\n  if [ $1 -ge 5000 ]; then echo 0; else echo 490; fi\n}\n",
    "tests/shipping.sh":
      '. src/shipping.sh\n\ntest "$(shipping 4999)" = 490\ntest "$(shipping 5000)" = 0\n',
  }, "Shipping is free from 5000 cents. A new test covers both sides of the limit."]],
  ["issue-44", "Add up the cart", [{
    "src/cart.sh": `${PROJECT["src/cart.sh"]}
total() {
  sum=0
  for price; do sum=$((sum + price)); done
  echo $sum
}\n`,
    "tests/cart.sh": '. src/cart.sh\n\ntest "$(total 100 250)" = 350\ntest "$(total)" = 0\n',
  }, "I added total, with tests. An empty cart costs 0."]],
  ["issue-45", "Explain how to run the tests", [
    { "README.md": `${PROJECT["README.md"]}\nRun a test with \`sh -e tests/price.sh\`.\n` },
    "The README now has the command.",
  ]],
  ["issue-46", "Format prices in euros", [
    { "src/format.sh": "euros() { printf '%d.%02d\\n' $(($1 / 100)) $(($1 % 100)); }\n" },
    "euros prints cents with two decimals.",
  ]],
];

const scripts = tempDir();
const origin = makeOrigin({ files: PROJECT, init: false });
const owner = makeAgent(origin);
await runJson(owner, ["queue", "create", "night"]);
for (const [id, title, ...starts] of JOBS) {
  for (const [i, [files, words]] of starts.entries()) {
    const entries = Object.entries(files).map(([path, text]) => [`files/${path}`, text]);
    for (const [name, text] of [...entries, ["words", words]]) {
      const path = join(scripts, id, String(i), name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
  }
  await runJson(owner, ["queue", "enqueue", "night", title, "--id", id]);
}
const agent = `cat >/dev/null; job=${scripts}/$AGENTQ_KEY; start=$job/1
mkdir $job/started 2>/dev/null && start=$job/0
cp -R $start/files/. . && cat $start/words`;
await run(owner, ["run", "night", "--until-empty", "--", "sh", "-c", agent]);
const { path, stats } = await runJson(owner, ["report", "--out", "report.html"]);
const browser = await launchChromium();
try {
  const page = await browser.newPage({ viewport: { width: 1000, height: 1400 } });
  const html = readFileSync(path, "utf8");
  await page.setContent(html.replace(stats.url, "https://git.example.com/shop.git"));
  await page.locator(".job.marked .file summary").first().click();
  const { y, height } = await page.locator(".job").nth(3).boundingBox();
  await page.screenshot({
    path: join(import.meta.dirname, "../../../docs/night.png"),
    clip: { x: 0, y: 0, width: 1000, height: y + height + 7 },
  });
} finally {
  await browser.close();
}

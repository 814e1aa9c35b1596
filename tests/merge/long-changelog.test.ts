/** Skipping the old releases of a changelog never changes the result of a merge. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { mergeRecent, mergeWhole } from "../../src/merge/names/changelog.ts";
import { size } from "../helpers/size.ts";
import { generator } from "../landing/world.ts";

const HEADINGS = [(title) => `## [${title}]\n`, (title) => `${title}\n-----\n`];
const ENTRIES = ["- A\n", "- B\n", "\n- C\n", "- D\n  more\n", "\n### Added\n", "Fixed\n~~~\n"];
const ODDITIES = ["```\n", "Unreleased\n", "# Next\n", "# Log\n", "Notes\n^^^\n", "text\n", "\n"];

test("the old releases of an ordinary changelog are skipped", () => {
  for (const heading of HEADINGS) {
    for (const ending of ["\n", "\r\n"]) {
      const releases = [4, 3, 2, 1].map((n) => `\n${heading(`${n}.0`)}\n- One\n- Two\n`).join("");
      const log = (items) =>
        `# Changelog\n\n${heading("Unreleased")}${items}${releases}\n[Unreleased]: link\n`
          .replaceAll(
            "\n",
            ending,
          );
      assert.equal(mergeRecent(["", "\n- A\n", "\n- B\n"].map(log)), log("\n- A\n- B\n"));
    }
  }
});

test("generated changelogs merge as if all of them were parsed", () => {
  const random = generator(1);
  const below = (limit) => Math.floor(random() * limit);
  const pick = (list) => list[below(list.length)];
  let skipped = 0;
  for (let round = 0; round < size(3000, 200_000); round++) {
    const heading = pick(HEADINGS);
    const piece = () => pick(below(6) > 0 ? ENTRIES : [...ODDITIES, heading("Unreleased")]);
    const base = ["Unreleased", "4.0", "3.0", "2.0", "1.0"]
      .flatMap((title) => [heading(title), ...Array.from({ length: below(4) }, piece)]);
    if (below(2) === 0) base.unshift("# Changelog\n");
    const side = () => base.toSpliced(1 + below(pick([1, 2, 9])), pick([0, 0, 0, 1]), piece());
    const texts = [base, side(), side()].map((pieces) => pieces.join(""));
    const merged = mergeRecent(texts);
    if (merged === null) continue;
    skipped++;
    assert.equal(merged, mergeWhole(texts), JSON.stringify(texts));
  }
  assert.ok(skipped > 100);
});

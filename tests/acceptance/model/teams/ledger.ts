/** Where each piece of work may be, from the agents' intentions alone. A piece is one file, so nothing conflicts. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git } from "../../../helpers/git.ts";
import { pathOf } from "../model.ts";
import type { World } from "../world.ts";

export class Ledger {
  /** The branches to which somebody has sent each file. */
  private readonly sent = new Map<string, Set<string>>();
  /** The tips that were pushed with git, or have been examined. */
  private readonly trusted = new Set<string>();
  private readonly landed = new Map<string, string[]>();
  private readonly log: string;

  /** @param branch the team's branch */
  constructor(readonly world: World, readonly branch: string) {
    this.log = join(world.dir, "checked");
    fs.writeFileSync(this.log, "");
  }

  /** A check that records the files on which it ran. */
  get check(): string {
    return `echo src/* >> ${this.log}`;
  }

  get branches(): string[] {
    return [...new Set(["main", this.branch])];
  }

  filesOn(branch: string): string[] {
    return this.world.linesAt(this.world.tip(branch)).map(pathOf);
  }

  send(files: readonly string[], branch: string): void {
    for (const file of files) this.sent.set(file, new Set(this.sent.get(file)).add(branch));
  }

  /** Records a push with git. */
  trust(branch: string): void {
    this.send(this.filesOn(branch), branch);
    this.trusted.add(this.world.tip(branch));
  }

  assertLanded(files: readonly string[], branch: string): void {
    const missing = files.filter((file) => !this.filesOn(branch).includes(file));
    assert.deepEqual(missing, [], `${branch} lacks ${missing.join(", ")}.`);
  }

  /** Work is only where it was sent, stays there, and has been checked. */
  audit(): void {
    for (const branch of this.branches) {
      const [tip, files] = [this.world.tip(branch), this.filesOn(branch)];
      const stray = files.filter((file) => !this.sent.get(file)?.has(branch));
      assert.deepEqual(stray, [], `Nobody sent ${stray.join(", ")} to ${branch}.`);
      this.assertLanded(this.landed.get(branch) ?? [], branch);
      this.landed.set(branch, files);
      const runs = fs.readFileSync(this.log, "utf8").split("\n");
      const isChecked = runs.some((run) =>
        run.split(" ").sort().join() === files.toSorted().join()
      );
      assert.ok(this.trusted.has(tip) || isChecked, `No check has run on the tip of ${branch}.`);
      this.trusted.add(tip);
    }
    const heads = git(this.world.origin, "for-each-ref", "refs/heads/topic-*");
    for (const [, tip, name] of heads.matchAll(/^(\w+) commit\t(.*)/gm)) {
      assert.ok(this.trusted.has(tip), `Work has landed on ${name}, which is private.`);
    }
  }
}

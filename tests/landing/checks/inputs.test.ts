/** Which files count as read by the checks. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { DEFAULT_CONFIG } from "../../../src/landing/settings/branch-config.ts";
import { createInputHasher } from "../../../src/landing/settings/inputs.ts";
import { git, tempDir, write } from "../../helpers/git.ts";

const CONFIG = {
  ...DEFAULT_CONFIG,
  setup: { run: "true", inputs: ["lock"] },
  checks: [{ paths: ["src/", "!*.md"] }, { paths: ["/docs/api.md"] }],
};

for (const format of ["sha1", "sha256"]) {
  test(`the hash changes exactly with the files that a check may read (${format})`, () => {
    const dir = tempDir();
    git(dir, "init", "-q", `--object-format=${format}`);
    const hasher = createInputHasher(openRepository(dir).objects);
    function hashWith(path, config = CONFIG) {
      write(dir, path, "# text\n");
      git(dir, "add", "-A");
      return hasher(git(dir, "write-tree"), config);
    }
    let hash = hashWith("src/a.c");
    for (const path of ["README.md", "src/new/notes.md", "docs/guide.md"]) {
      assert.equal(hashWith(path), hash, path);
    }
    for (const path of ["src/b.c", "docs/api.md", "lock", "agentq.json", "docs/.gitattributes"]) {
      assert.notEqual(hash, hash = hashWith(path), path);
    }
    assert.equal(
      hashWith("other", { ...CONFIG, checks: [...CONFIG.checks, { paths: null }] }),
      null,
    );
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { addressOf } from "../../../src/landing/checks/checkouts/shared-pool.ts";

test("the spellings of one repository share an installation, and no other repository does", () => {
  const same = [
    "https://Example.com:443/team/app",
    "http://bot:secret@example.com/team/app.git/",
    "git@example.com:team/app.git",
    "ssh://git@example.com:22/team/app",
    "git://example.com/team/app",
  ];
  const others = [
    "https://example.com:8443/team/app",
    "ssh://git@example.com:2222/team/app",
    "https://example.org/team/app",
    "git@example.com:team/app2.git",
    "/team/app",
  ];
  assert.equal(new Set(same.map(addressOf)).size, 1);
  assert.equal(new Set([...same, ...others].map(addressOf)).size, 1 + others.length);
});

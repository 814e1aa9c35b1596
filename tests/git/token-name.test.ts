/** A token that stands in the place of the user's name is a secret too. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { basic } from "../../src/git/http/authorization.ts";
import { masked } from "../../src/git/masking.ts";
import { withoutSecrets } from "../../src/landing/published-secrets.ts";

const LOGINS = [
  ["t0ken-one", "x-oauth-basic", true],
  ["t0ken-two", "x", true],
  ["t0ken-of-more-than-twenty-signs", "anything-at-all", true],
  ["a-builder", "the-passw0rd", false],
] as const;

for (const [username, password, isSecret] of LOGINS) {
  test(`${username}:${password}`, () => {
    const [said, shown] = [`no: ${username}`, `no: ${isSecret ? "…" : username}`];
    const config = [{ key: "remote.origin.url", value: `https://${username}:${password}@host/r` }];
    assert.equal(withoutSecrets(said, {}, config), shown);
    basic({ username, password });
    assert.equal(masked(said), shown);
  });
}

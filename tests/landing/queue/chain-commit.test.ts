/** isomorphic-git writes and parses chain commits exactly as agentq's own object code does. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import fc from "fast-check";
import { parseCommit } from "../../../src/git/objects/commit.ts";
import { identitySeconds } from "../../../src/git/objects/identity.ts";
import { EMPTY_TREE } from "../../../src/git/types.ts";
import { chainCommit, parseChainCommit } from "../../../src/landing/queue/chain/chain-commit.ts";
import * as fixture from "../chain-fixture.ts";

const OID = "1".repeat(40);

test("a chain commit has the id that the first release gave it", async () => {
  const parents = fc.array(fc.constantFrom(OID, "a".repeat(40)), { maxLength: 2 });
  await fc.assert(
    fc.asyncProperty(parents, fc.string({ unit: "binary" }), fc.nat(), async (links, by, time) => {
      const message = { kind: "lock", by };
      const made = await chainCommit(links, message, time);
      const expected = fixture.chainCommit(links, message, time);
      assert.equal(made.oid, expected.oid);
      assert.deepEqual(Buffer.from(made.content), Buffer.from(expected.content));
    }),
  );
});

test("odd commits are accepted or rejected as git's own format requires", async () => {
  const headers = fc.array(
    fc.constantFrom(
      `parent ${OID}`,
      "parent 123",
      `parent ${OID}\r`,
      "author A <a@b> 5 +0100",
      "author",
      "committer C <c@d> 7 -0200",
      "committer C <c@d> 9",
      "committer \xff\r",
      "gpgsig a",
      " continued",
    ),
    { maxLength: 3 },
  );
  const identities = fc.constantFrom("author A <a> 1\ncommitter C <c> 2 +0000\n", "");
  const body = fc.constantFrom(
    '\n{"a":1}\n',
    '\n\n{"a":\r1}\r\n',
    '\n"\r"',
    '\n"\xff"',
    "\n1\r2",
    "",
  );
  const lines = (list) => list.map((line) => `${line}\n`).join("");
  const attempt = async (read) => await Promise.resolve().then(read).catch(() => null);
  await fc.assert(
    fc.asyncProperty(headers, identities, headers, body, async (before, who, after, message) => {
      const text = `tree ${EMPTY_TREE}\n${lines(before)}${who}${lines(after)}${message}`;
      const content = Buffer.from(text, "latin1");
      const expected = await attempt(() => {
        const { parents, committer, message } = parseCommit(content);
        const json = new TextDecoder("utf-8", { fatal: true }).decode(message);
        return [parents, identitySeconds(committer), JSON.parse(json)];
      });
      const actual = await attempt(async () => {
        const { parents, seconds, message } = await parseChainCommit("lock", OID, content);
        return [parents, seconds, JSON.parse(message)];
      });
      assert.deepEqual(actual, expected);
    }),
    { numRuns: 2000 },
  );
});

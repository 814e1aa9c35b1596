import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { parseTree } from "../../../src/git/objects/tree.ts";
import { faultOf } from "../../../src/landing/lander/loop/faults.ts";
import { damageGuard } from "../../../src/landing/queue/objects/own-damage.ts";
import { makeRepo } from "../../helpers/git.ts";

test("a malformed object that is stored intact still counts against its ticket", async () => {
  const repository = openRepository(makeRepo());
  const oid = repository.objects.write("tree", new TextEncoder().encode("no tree"));
  const read = damageGuard(repository, true).guard(() =>
    Promise.resolve(repository.objects.read(oid)).then(({ data }) => parseTree(data, oid))
  );
  await assert.rejects(read(), (error) => faultOf(error) === "unclear");
});

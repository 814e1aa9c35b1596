/** State that landers on one machine share: who is alive, and how long the lock is unchanged. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { landerLiveness } from "../../../src/landing/queue/lease/lander-liveness.ts";
import { type KernelTime, kernelTime } from "../../../src/platform/process/kernel-time.ts";
import { contained, holder, scriptRun, speak } from "../../helpers/containers.ts";
import { tempDir } from "../../helpers/git.ts";

const script = fileURLToPath(new URL("./lander-liveness-child.ts", import.meta.url));
const ME = "here-12-0123456789ab";
const OTHER = "host-34-ba9876543210";
const HEAD = "1".repeat(40);
const NEXT = "2".repeat(40);

/** A path for a queue's directory, not yet created. */
const queueDir = (): string => join(tempDir(), "landers", "queue");
const names = (directory: string): string[] => fs.readdirSync(directory).sort();

/** Starts a child process that holds OTHER's liveness file. */
async function other(directory: string): Promise<{ kill(): Promise<void> }> {
  const spoken = speak(scriptRun(script, directory, OTHER));
  assert.equal(await spoken.line(), "held");
  return {
    async kill() {
      spoken.child.kill("SIGKILL");
      await spoken.ended;
    },
  };
}

describe("a lander's liveness file", () => {
  test("reports alive from show() until hide()", () => {
    const directory = queueDir();
    const [mine, asking] = [landerLiveness(directory), landerLiveness(directory)];
    assert.equal(asking.ask(ME), "unknown");
    mine.show(ME);
    mine.show(ME);
    assert.equal(asking.ask(ME), "alive");
    asking.tidy();
    mine.tidy();
    assert.equal(asking.ask(ME), "alive");
    mine.hide();
    mine.hide();
    assert.equal(asking.ask(ME), "unknown");
    assert.deepEqual(names(directory), []);
    mine.show(ME);
    assert.equal(asking.ask(ME), "alive");
    mine.hide();
  });

  test("is found by a lander that uses another URL for the origin", async () => {
    const directory = queueDir();
    const asking = landerLiveness(`${directory}-alias`);
    const lander = await other(directory);
    const before = asking.ask(OTHER);
    await lander.kill();
    assert.deepEqual([before, asking.ask(OTHER), asking.ask(ME)], ["alive", "gone", "unknown"]);
  });

  test("reports gone after its process is killed", async () => {
    const directory = queueDir();
    const asking = landerLiveness(directory);
    const lander = await other(directory);
    assert.equal(asking.ask(OTHER), "alive");
    asking.tidy();
    assert.equal(asking.ask(OTHER), "alive");
    await lander.kill();
    assert.equal(asking.ask(OTHER), "gone");
    fs.writeFileSync(join(directory, ".part-0123456789ab"), "{");
    asking.tidy();
    assert.deepEqual(names(directory), []);
    assert.equal(asking.ask(OTHER), "unknown");
  });

  test("reports alive and gone across containers, in both directions", async () => {
    const directory = queueDir();
    const inside = await holder(script, directory, OTHER);
    const asking = landerLiveness(directory);
    assert.equal(asking.ask(OTHER), "alive");
    await inside.kill();
    assert.equal(asking.ask(OTHER), "gone");
    // Now the lander runs outside. A container cannot see its pid, but can see its file.
    asking.tidy();
    const outside = await other(directory);
    const ask = `import { landerLiveness } from ${
      JSON.stringify(import.meta.resolve("../../../src/landing/queue/lease/lander-liveness.ts"))
    };
console.log(landerLiveness(${JSON.stringify(directory)}).ask("${OTHER}"));`;
    const question = join(tempDir(), "ask.ts");
    fs.writeFileSync(question, ask);
    const asked = speak(contained(...scriptRun(question)));
    assert.equal(await asked.line(), "alive", "from a container");
    await outside.kill();
    const again = speak(contained(...scriptRun(question)));
    assert.equal(await again.line(), "gone", "from a container");
  });

  test("reports left if the lander could not release the lock", () => {
    const directory = queueDir();
    const [mine, asking] = [landerLiveness(directory), landerLiveness(directory)];
    mine.leave();
    mine.show(ME);
    mine.leave();
    assert.equal(asking.ask(ME), "left");
    mine.tidy();
    assert.equal(asking.ask(ME), "left", "one's own is for others");
    mine.show(ME);
    assert.equal(asking.ask(ME), "alive", "it asks for the lock again");
    mine.leave();
    asking.tidy();
    assert.equal(asking.ask(ME), "unknown");
  });

  test("in a copied directory does not make a live lander look dead", async () => {
    const directory = queueDir();
    const lander = await other(directory);
    const copy = queueDir();
    fs.cpSync(directory, copy, { recursive: true });
    // The copy is not flocked, so the pid decides.
    assert.equal(landerLiveness(copy).ask(OTHER), "alive");
    await lander.kill();
  });

  test("reports unknown for a malformed lander name", () => {
    const directory = queueDir();
    const mine = landerLiveness(directory);
    mine.show(ME);
    for (const name of ["../queue/" + ME, "", ".", "x".repeat(300), "seen", `${ME}\n`, "a-1-XYZ"]) {
      assert.equal(mine.ask(name), "unknown", name);
    }
    mine.hide();
    landerLiveness(queueDir()).show("../../x");
  });

  test("reports unknown if it is damaged or a symlink", () => {
    const directory = queueDir();
    const mine = landerLiveness(directory);
    mine.show(ME);
    const path = join(directory, ME);
    const good = fs.readFileSync(path, "utf8");
    for (const bad of ["", "{", "null", "[]", good.replace('"pid"', '"p"'), "x".repeat(9000)]) {
      fs.writeFileSync(path, bad);
      assert.equal(mine.ask(ME), "unknown", bad.slice(0, 40));
    }
    fs.writeFileSync(join(directory, "target"), good);
    fs.rmSync(path);
    fs.symlinkSync("target", path);
    assert.equal(mine.ask(ME), "unknown");
  });

  test("is optional: nothing throws if it cannot be created", () => {
    const file = join(tempDir(), "file");
    fs.writeFileSync(file, "");
    const mine = landerLiveness(join(file, "landers", "queue"));
    mine.show(ME);
    mine.leave();
    mine.tidy();
    assert.equal(mine.ask(ME), "unknown");
    assert.equal(mine.unchangedFor(HEAD, 5000), 5000);
    mine.hide();
  });
});

describe("the time that the lock's head has been unchanged", () => {
  const at = (directory: string, ms: number | null, kernel = "one") =>
    landerLiveness(directory, (): KernelTime | null => ms === null ? null : { kernel, ms });

  test("is shared between processes", () => {
    const directory = queueDir();
    assert.equal(at(directory, 10_000).unchangedFor(HEAD, 0), 0);
    assert.equal(at(directory, 11_000).unchangedFor(HEAD, 1000), 1000);
    assert.equal(at(directory, 31_000).unchangedFor(HEAD, 0), 21_000);
    assert.equal(at(directory, 41_000).unchangedFor(HEAD, 2000), 31_000);
    assert.equal(at(directory, 41_000).unchangedFor(NEXT, 0), 0);
    assert.equal(at(directory, 43_000).unchangedFor(NEXT, 2000), 2000);
    assert.equal(at(directory, 44_000).unchangedFor(NEXT, 0), 3000);
    assert.deepEqual(names(directory), ["seen"]);
  });

  test("ignores a record from another boot, from the future, or with damage", () => {
    const directory = queueDir();
    at(directory, 10_000).unchangedFor(HEAD, 5000);
    assert.equal(at(directory, 20_000, "two").unchangedFor(HEAD, 0), 0);
    assert.equal(at(directory, 1000).unchangedFor(HEAD, 0), 0);
    assert.equal(at(directory, null).unchangedFor(HEAD, 7), 7);
    assert.equal(at(directory, 20_000).unchangedFor(HEAD, 0), 15_000);
    for (const bad of ["", "{", '{"head":1}', "[]"]) {
      fs.writeFileSync(join(directory, "seen"), bad);
      assert.equal(at(directory, 20_000).unchangedFor(HEAD, 0), 0, bad);
    }
  });
});

test("kernelTime() is monotonic across processes", async () => {
  const first = kernelTime();
  assert.ok(first);
  const module = import.meta.resolve("../../../src/platform/process/kernel-time.ts");
  const asking = join(tempDir(), "time.ts");
  fs.writeFileSync(
    asking,
    `import { kernelTime } from ${
      JSON.stringify(module)
    }; console.log(JSON.stringify(kernelTime()));`,
  );
  const asked = speak(scriptRun(asking));
  const second = JSON.parse((await asked.line())!);
  const third = kernelTime()!;
  assert.equal(second.kernel, first.kernel);
  assert.ok(first.ms <= second.ms && second.ms <= third.ms, `${first.ms} ${second.ms} ${third.ms}`);
});

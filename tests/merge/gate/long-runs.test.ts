/** Runs of signs that a pattern could read again from each of them: at this length that would take hours. */
import { test } from "node:test";
import { judge, merged } from "./repo.ts";

for (const unit of ["1.", "1", "a", " ", ",", ".", "1s"]) {
  test(`the gate comes to an end with a long run of ${JSON.stringify(unit)}`, () => {
    const file = (word: string) => ({ f: `${word} 1rc${unit.repeat(150_000)}_x\n` });
    judge(merged(file("base"), file("hers"), file("his"), file("both")));
  });
}

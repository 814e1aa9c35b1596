/** Comments that a merge wrote stand for no code. */
import { test } from "node:test";
import { merged, passes, refuses } from "./repo.ts";

const file = (line = "") => ({ "a.js": `const user = load(id);\n${line}res.send(user);\n` });
const [GUARD, COUNT] = ["requireAdmin(user);", 'metrics.count("handle");'];

test("a side's line in a trailing comment, or a note about it, is lost", () => {
  refuses(merged(file(), file(`${GUARD}\n`), file(`${COUNT}\n`), file(`${COUNT} // ${GUARD}\n`)), [
    "a.js",
  ]);
  for (const note of ["// TODO: check the user\n", "/* add requireAdmin again */\n"]) {
    refuses(merged(file(), file(`${GUARD}\n`), { other: "x\n" }, file(note)), ["a.js"]);
  }
});

test("a new comment beside all the work, and a side's comment reworded, lose nothing", () => {
  const both = file(`// from both sides\n${GUARD} // first\n${COUNT}\n`);
  passes(merged(file(), file(`${GUARD}\n`), file(`${COUNT}\n`), both));
  const noted = (words: string) => `// only admins may ${words} this\n${GUARD}\n`;
  passes(
    merged(file(), file(noted("see")), file(`${COUNT}\n`), file(`${noted("read")}${COUNT}\n`)),
  );
});

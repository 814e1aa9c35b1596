/** Prettier writes the quotes in a JSX attribute with or without entities, whichever is shorter. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { judge } from "../settled.ts";

test("respelling a quote forgives no loss in its line", () => {
  const base = "const a = <p t='a &apos;b&apos; c' />\n";
  const [hers, his] = [base.replace("<p ", "<p role='x' "), `${base}more();\n`];
  const formatted = `const a = <p t="a 'b' c" />;\nmore();\n`;
  assert.ok(!judge([base, hers, his, his, formatted], [], "a.jsx").ok);
});

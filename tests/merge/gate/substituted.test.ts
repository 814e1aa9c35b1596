/** One side changed a value or an operator that the other extracted. */
import { test } from "node:test";
import { passes, refused, type Texts, within } from "../settled.ts";

const file = (top: string, line: string) => `import net\n${top}${within(`    ${line}\n`)}`;

for (
  const [name, line, top, used, from, to] of [
    ["a constant", "get(url, wait=10)", "WAIT = 10\n", "get(url, wait=WAIT)", "10", "30"],
    [
      "a helper",
      "if source.balance > amount:",
      "def can_pay(account, sum):\n    return account.balance > sum\n",
      "if can_pay(source, amount):",
      ">",
      ">=",
    ],
  ] as const
) {
  test(`the change goes into ${name}`, () => {
    const texts: Texts = [file("", line), file(top, used), file("", line.replace(from, to))];
    passes(texts, file(top.replace(from, to), used));
    refused(texts, file(top, used));
  });
}

test("the same change in a new line about something else is none", () => {
  const texts: Texts = [
    file("", "get(url, wait=10)"),
    file("PAGE = 10\n", "get(address, wait=10)"),
    file("", "get(url, wait=30)"),
  ];
  refused(texts, file("PAGE = 30\n", "get(address, wait=10)"));
});

test("nor does it excuse another edit of that side's", () => {
  const texts: Texts = [
    file("", "get(url, wait=10)\n    close()"),
    file("WAIT = 10\n", "get(url, wait=WAIT)\n    close()"),
    file("", "get(url, wait=30)\n    shutdown()"),
  ];
  refused(texts, file("WAIT = 30\n", "get(url, wait=WAIT)\n    close()"));
  passes(texts, file("WAIT = 30\n", "get(url, wait=WAIT)\n    shutdown()"));
});

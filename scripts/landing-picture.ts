/** Redraws docs/landing.svg from a real landing in a pseudo-terminal. Run ./compile.sh, then this file with Bun. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { COLUMNS, runInTerminal } from "./terminal.ts";

/** Ada lands a rename, while Ben's clone gets a new call of the old name. */
const BEFORE = `set -e
git init -q --bare -b main origin.git
agentq clone origin.git ada
cd ada
echo 'exports.greet = (name) => "Hello, " + name;' > names.js
cat > test.js <<'END'
try {
  for (const file of require("fs").readdirSync(".")) if (file.endsWith(".js")) require("./" + file);
  console.log("All tests passed");
} catch (error) {
  console.log("FAILED " + error.message);
  process.exitCode = 1;
}
END
agentq init --verify-cmd "node test.js"
agentq submit -m "Set up agentq"
agentq clone ../origin.git ../ben
sed -i s/greet/welcome/ names.js
GIT_AUTHOR_NAME=Ada GIT_AUTHOR_EMAIL=ada@example.com agentq submit -m "Rename greet() to welcome()"
echo 'const { greet } = require("./names.js"); exports.banner = greet("you");' > ../ben/banner.js`;

/** What Ben types, and the exit code that each command must have. */
const SHOWN = [
  { command: "node test.js", status: 0 },
  { command: 'agentq submit -m "Add a banner"', status: 1 },
  { command: "agentq reopen 2", status: 0 },
  { command: "sed -i s/greet/welcome/g banner.js", status: 0 },
  { command: "agentq submit", status: 0 },
];

/** Plays the story on a throwaway origin, and returns the lines of Ben's terminal. */
export async function playLanding(
  binary: string,
  variables: Record<string, string> = {},
): Promise<string[]> {
  const root = mkdtempSync(join(tmpdir(), "agentq-picture-"));
  const home = join(root, "home");
  const env = {
    PATH: `${home}:${process.env.PATH}`,
    HOME: home,
    TMPDIR: home,
    GIT_CONFIG_NOSYSTEM: "1",
    GIT_AUTHOR_NAME: "Ben",
    GIT_AUTHOR_EMAIL: "ben@example.com",
    ...variables,
  };
  async function run(script: string, cwd: string, expected: number): Promise<string[]> {
    const { status, screen } = await runInTerminal(script, { cwd, env });
    if (status !== expected) throw new Error(`${script}\nexited ${status}:\n${screen}`);
    return screen.split("\n").slice(0, -1);
  }
  try {
    mkdirSync(home);
    symlinkSync(resolve(binary), join(home, "agentq"));
    await run(BEFORE, root, 0);
    const lines = [];
    for (const { command, status } of SHOWN) {
      lines.push(`$ ${command}`, ...await run(command, join(root, "ben"), status));
    }
    return lines;
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

const FONT_SIZE = 14;
const CELL = { width: 8.5, height: 20 };
const MARGIN = 16;
const FONTS = "ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace";

const escapeXml = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

/** Draws the lines on a background of their own, which suits light and dark pages. Only typed lines get a colour. */
export function drawTerminal(lines: string[]): string {
  const rows = lines.flatMap((line) => {
    const style = line.startsWith("$ ") ? ' fill="#8cc8ff" font-weight="bold"' : "";
    const parts = line.match(new RegExp(`.{1,${COLUMNS}}`, "g")) ?? [""];
    return parts.map((text) => ({ text, style }));
  });
  const width = COLUMNS * CELL.width + 2 * MARGIN;
  const height = rows.length * CELL.height + 2 * MARGIN;
  const texts = rows.map(({ text, style }, index) => {
    const y = MARGIN + FONT_SIZE + index * CELL.height;
    return `<text x="${MARGIN}" y="${y}" xml:space="preserve"${style}>${escapeXml(text)}</text>`;
  });
  return `\
<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">
<rect x="1" y="1" width="${width - 2}" height="${
    height - 2
  }" rx="8" fill="#1c2128" stroke="#59636e"/>
<g font-family="${FONTS}" font-size="${FONT_SIZE}" fill="#e1e6ec">
${texts.join("\n")}
</g>
</svg>
`;
}

if (import.meta.main) {
  const root = resolve(import.meta.dirname!, "..");
  const lines = await playLanding(join(root, "dist/agentq"));
  writeFileSync(join(root, "docs/landing.svg"), drawTerminal(lines));
}

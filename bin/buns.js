const { existsSync } = require("node:fs");
const { dirname, join } = require("node:path");

/** The Bun executables that are installed for this platform, the most suitable one first. */
exports.installedBuns = function () {
  const { platform, arch } = process;
  const cpu = arch === "arm64" ? "aarch64" : arch;
  const os = { win32: "windows", android: "linux" }[platform] ?? platform;
  const suffixes = { android: ["-android"], linux: ["", "-musl"] }[platform] ??
    [""];
  const file = platform === "win32" ? "bin/bun.exe" : "bin/bun";
  return [
    ...suffixes.map((suffix) => [`@oven/bun-${os}-${cpu}${suffix}`, file]),
    // The install script of the package `bun` moves the executable here.
    ["bun", "bin/bun.exe"],
  ].flatMap(([name, file]) => {
    try {
      return join(dirname(require.resolve(`${name}/package.json`)), file);
    } catch {
      return [];
    }
  }).filter((path) => existsSync(path));
};

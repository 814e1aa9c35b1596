/** A Bun preload that breaks the source as it is loaded. MUTATION is JSON: `[file, text, replacement]`. */
import { readFileSync } from "node:fs";
import process from "node:process";

const [file, text, replacement] = JSON.parse(process.env.MUTATION);
Bun.plugin({
  name: "mutate",
  setup(build) {
    build.onLoad({ filter: new RegExp(`/src/landing/(lander|queue)/${file}$`) }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes(text)) throw new Error(`${file} no longer contains ${text}`);
      return { contents: source.replaceAll(text, replacement), loader: "ts" };
    });
  },
});

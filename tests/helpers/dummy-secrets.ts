/** Made-up values in the shape of real credentials. They are assembled here, so that no file contains one. */
import { createHash } from "node:crypto";

/** Letters and digits that depend only on the arguments. */
export function dummy(length: number, seed = 0): string {
  let text = "";
  while (text.length < length) {
    text += createHash("sha512").update(`${seed} ${text}`).digest("base64").replace(/\W/g, "");
  }
  return text.slice(0, length);
}

export const TOKENS = {
  github: ["ghp", dummy(36, 101)].join("_"),
  gitlab: ["glpat", dummy(20, 102)].join("-"),
  npm: ["npm", dummy(36, 103)].join("_"),
  slack: ["xoxb", "1234567890", dummy(24, 104)].join("-"),
  anthropic: ["sk", "ant", "api03", `${dummy(93, 105)}AA`].join("-"),
  aws: `AKIA${dummy(16, 106).toUpperCase()}`,
  stripe: ["sk", "live", dummy(24, 108)].join("_"),
  google: `AIza${dummy(35, 109)}`,
};

/** A PEM block that is not a usable key. */
export function dummyKey(): string {
  const line = (word: string) => `-----${word} ${["PRIVATE", "KEY"].join(" ")}-----`;
  return [line("BEGIN"), ...`MI${dummy(210, 107)}`.match(/.{1,64}/g)!, line("END")].join("\n");
}

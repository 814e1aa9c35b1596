/** Recognizes the instructions that `init` of recent releases wrote. */
import { hash } from "../platform/hash.ts";

/** Each row has the text for direct pushes, and those for approvals on GitHub, GitLab and Gitea. Add a row before you change one. */
const RELEASED: readonly string[] = [
  // The section of 0.15 to 0.17, alone and with the paragraph of `init --workflow`
  ...["5e1cf638", "ed27dcda", "4cee33f3", "b562e0d5"],
  ...["820964f3", "d1466821", "cbae9147", "2fa7f9ca"],
  // The same of 0.18
  ...["609135c2", "dded3ce3", "39944267", "79c47417"],
  ...["97a4d376", "229971f4", "e49939d1", "66025f8a"],
  // The skill of 0.16
  ...["339f74f5", "d68d3700", "cfdd8b2f", "8d097af8"],
  // The skill of 0.17 and 0.18
  ...["b86c36cc", "d522c1d7", "1ff49a6c", "fb2a923b"],
  // The skill of 0.19
  ...["09a895cc", "e370b145", "13ab64d3", "95568238"],
];

/** A formatter may have changed the white space. */
export const wordsOf = (text: string): string => text.replace(/\s+/g, "");

export const isReleased = (text: string): boolean =>
  RELEASED.includes(hash("sha256", wordsOf(text)).slice(0, 8));

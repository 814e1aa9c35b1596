/** The ids of `enqueue --lines`, which people copy from listings. */
import { randomInt } from "node:crypto";

/** The store takes no capitals, and l and o look like digits. */
const LETTERS = "abcdefghijkmnpqrstuvwxyz";
const CHARACTERS = `${LETTERS}123456789`;
const LENGTH = 12;

/**
 * An id has 60 random bits, so two of 100,000 are equal about once in 200 million times. It begins with a letter, and so
 * reads neither as a flag nor as a task's number.
 */
export function shortId(): string {
  let id = LETTERS[randomInt(LETTERS.length)]!;
  while (id.length < LENGTH) id += CHARACTERS[randomInt(CHARACTERS.length)];
  return id;
}

/**
 * Pairs files by similarity alone. The result is that of taking the best remaining pair again and again.
 *
 * Listing all pairs could take gigabytes, so this follows a nearest-neighbour chain instead: from any file to its best
 * partner, from there to that file's best partner, and so on. Each link is better than the last, so the chain ends in
 * two files that prefer each other, and no better pair can claim either. A file is scored three times at most, on average.
 */
import type { ObjectReader } from "../../git/types.ts";
import type { File } from "../entry.ts";
import type { Steps } from "../steps.ts";
import { ShingleIndex, type Shingles, shinglesOf } from "./similarity.ts";

/** The lowest score of a rename. */
export const SIMILAR = 0.5;

/** A file that more than doubled or halved is taken for another file. That also saves reading it. */
export function haveComparableSizes(a: number, b: number): boolean {
  return a <= 2 * b && b <= 2 * a;
}

interface SizedFile {
  readonly file: File;
  readonly size: number;
}

interface Candidate extends SizedFile {
  readonly shingles: Shingles;
  isPaired: boolean;
}

/** The deleted files or the added ones. */
interface Group {
  readonly members: readonly Candidate[];
  readonly index: ShingleIndex;
}

/** Both lists must be in path order, which settles the last ties. */
export function* similarPairs(
  db: ObjectReader,
  deleted: readonly File[],
  added: readonly File[],
): Steps<[from: File, to: File][]> {
  if (deleted.length === 0 || added.length === 0) return [];
  const sized = (file: File): SizedFile => ({ file, size: db.stat(file.oid).size });
  const [oldFiles, newFiles] = [deleted.map(sized), added.map(sized)];
  const sources = yield* readGroup(db, oldFiles, newFiles);
  const targets = yield* readGroup(db, newFiles, oldFiles);

  const pairs: [File, File][] = [];
  for (const first of sources.members) {
    // Sources and targets alternate in the chain.
    const chain = first.isPaired ? [] : [first];
    for (let last = chain.at(-1); last; last = chain.at(-1)) {
      yield;
      const isSource = chain.length % 2 === 1;
      const partner = bestPartner(last, isSource ? targets : sources);
      if (partner === undefined) chain.pop();
      else if (partner !== chain.at(-2)) chain.push(partner);
      else {
        last.isPaired = partner.isPaired = true;
        pairs.push(isSource ? [last.file, partner.file] : [partner.file, last.file]);
        chain.length -= 2;
      }
    }
  }
  return pairs;
}

/** Reads those of `files` whose size allows a partner among `others`. */
function* readGroup(
  db: ObjectReader,
  files: readonly SizedFile[],
  others: readonly SizedFile[],
): Steps<Group> {
  const members: Candidate[] = [];
  for (const { file, size } of files) {
    if (!others.some((other) => haveComparableSizes(size, other.size))) continue;
    yield;
    members.push({ file, size, shingles: shinglesOf(db.read(file.oid).data), isPaired: false });
  }
  return { members, index: new ShingleIndex(members.map(({ shingles }) => shingles)) };
}

/**
 * The unpaired file with the highest score, and among those the one whose path changed least. Both files of a pair must
 * rank it alike, or the chain could run in a circle.
 */
function bestPartner(one: Candidate, { members, index }: Group): Candidate | undefined {
  const scores = index.scores(one.shingles);
  let best: Candidate | undefined;
  let [bestScore, bestDistance] = [SIMILAR, Infinity];
  for (let i = 0; i < members.length; i++) {
    const [other, score] = [members[i]!, scores[i]!];
    if (score < bestScore || other.isPaired || !haveComparableSizes(one.size, other.size)) continue;
    const distance = pathDistance(one.file.path, other.file.path);
    if (score === bestScore && distance >= bestDistance) continue;
    [best, bestScore, bestDistance] = [other, score, distance];
  }
  return best;
}

/** How many bytes of two paths lie between their common beginning and their common end. */
function pathDistance(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (head + tail < shorter && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return a.length + b.length - 2 * (head + tail);
}

import type { JobReport } from "../rules/document.ts";

const wordsOf = (text: string): string =>
  ` ${text.toLowerCase().match(/[\p{L}\p{N}]+(?:[-._/][\p{L}\p{N}]+)*/gu)?.join(" ") ?? text} `;

/**
 * The jobs with this id, or else those whose id begins so, or else those whose title has these words.
 * @param isWhole a part of an id or of a word does not match
 */
export function matchingJobs(
  jobs: readonly JobReport[],
  name: string,
  { isWhole }: { readonly isWhole: boolean },
): JobReport[] {
  const plain = isWhole ? wordsOf : (text: string): string => text.toLowerCase();
  const tests: ((job: JobReport) => boolean)[] = [
    ({ id }) => id === name,
    ({ id }) => !isWhole && id.startsWith(name),
    ({ title }) => title !== null && plain(title).includes(plain(name)),
  ];
  return tests.map((test) => jobs.filter(test)).find(({ length }) => length > 0) ?? [];
}

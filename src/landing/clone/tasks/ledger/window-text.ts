/** Says that a list of open tasks may lack old ones. */

export const describeWindow = (from: number): string =>
  `The origin lacks the tickets below ${from}, so their tasks are not listed.`;

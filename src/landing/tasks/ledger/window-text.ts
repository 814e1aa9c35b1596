/** Says that a list of open tasks may lack old ones. */
import { spell } from "../../../advice/spell.ts";

export const describeWindow = (from: number): string =>
  `Tasks whose last ticket is below ${from} were not searched. To reach further, run ${
    spell("log", { open: true, since: "52w" })
  }`;

/** `npm run test:long -- tests/scratch`. CONTRIBUTING.md describes its settings. */
import process from "node:process";
import { hostContract } from "../hosts/contract.ts";
import { scratchRepository } from "../hosts/scratch.ts";

hostContract(`${process.env.SCRATCH_HOST}`, scratchRepository(process.env));

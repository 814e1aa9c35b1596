/** Compares the branch with the results. */
export * from "../lease/branch-state.ts";

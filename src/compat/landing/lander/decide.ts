/** Compares the branch with the results. */
export * from "../../../landing/lease/branch-state.ts";

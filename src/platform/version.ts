/** The version of this build. It repeats package.json, so that no start has to read that file. */
export const VERSION: string = "0.16.0";

/** Workflow triggers, and the events that start each when a pull request from `topic/a` to `main` changes `src/app.js`. */
export const TRIGGERS: [on: string, events: string[]][] = [
  ["push", ["push"]],
  ["[push, pull_request]", ["pull_request", "push"]],
  ["{pull_request: null, push: {branches: [main]}}", ["pull_request"]],
  ["workflow_dispatch", []],
  ["{push: {tags: ['v*']}}", []],
  ["{push: {tags: ['v*'], branches: ['**']}}", ["push"]],
  ["{push: {branches: ['*']}}", []],
  ["{push: {branches-ignore: ['topic/**']}}", []],
  ["{pull_request: {branches: main}}", ["pull_request"]],
  ["{pull_request: {branches: ['**', '!main']}}", []],
  ["{pull_request: {types: [closed]}}", []],
  ["{pull_request: {types: [opened, labeled]}}", ["pull_request"]],
  ["{pull_request: {paths: ['*.js']}}", []],
  ["{pull_request: {paths: ['**.jsx?']}}", ["pull_request"]],
  ["{pull_request: {paths: ['src/**/ap+.[a-k]s']}}", ["pull_request"]],
  ["{pull_request: {paths: ['**/pp.js']}}", []],
  ["{pull_request: {paths: ['src/**', '!**.js']}}", []],
  ["{pull_request: {paths: ['src/**', '!**.js', '**/app.*']}}", ["pull_request"]],
  ["{pull_request: {paths-ignore: ['src/*']}}", []],
  ["{pull_request: {paths-ignore: ['docs/**']}}", ["pull_request"]],
];

export const workflow = (on = "pull_request", jobs = ["test"]): string =>
  `on: ${on}\njobs:\n` +
  jobs.map((name, i) => `  j${i}: {name: ${name}, runs-on: any, steps: [{run: make}]}\n`).join("");

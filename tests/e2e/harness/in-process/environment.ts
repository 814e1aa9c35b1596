import process from "node:process";

export function replaceEnvironment(env): void {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
}

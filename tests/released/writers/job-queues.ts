/** Writes the fixtures of the backends. */
import { writeFileSync } from "node:fs";
import { git } from "../../helpers/git.ts";
import { startRedis } from "../../queuefs/helpers/redis.ts";
import { makePlace, pendingMessages } from "../place.ts";
import { binary, fixture } from "./release.ts";

/** A dead letter, a message in progress, the pending messages, an empty nested queue, and delayed messages. */
export function writeJobs(name: string, backend: string): string {
  const { dir, run } = makePlace(binary, 0);
  const queue = (args: string[], input = "") =>
    run(["queue", ...args, "--backend", backend], { input });
  if (name === "origin") {
    git(dir, "init", "-q", "--template=", "-b", "main", "--bare", "origin.git");
  }
  queue(["create", "jobs"]);
  queue(["create", "team/empty"]);
  for (const id of ["dead", "taken"]) {
    queue(["enqueue", "jobs", `${id} data`, "--id", id]);
    queue(["dequeue", "jobs", "--owner", "ada"]);
  }
  queue(["fail", "jobs", "dead", "--owner", "ada", "--reason", "no such image"]);
  for (const [id, data] of pendingMessages(name)) queue(["enqueue", "jobs", "--id", id], data);
  if (name === "v1") return dir;
  queue(["create", "later"]);
  queue(["enqueue", "later", "retried data", "--id", "retried"]);
  queue(["dequeue", "later"]);
  queue(["requeue", "later", "retried", "--delay", "0.001"]);
  queue(["enqueue", "later", "distant data", "--id", "distant", "--delay", "315000000"]);
  return dir;
}

/** The keys are stored as the commands that make them, which any version of Redis accepts. */
export async function writeRedis(): Promise<void> {
  const server = await startRedis();
  writeJobs("redis", `redis://127.0.0.1:${server.port}`);
  const ask = (...args: string[]) => JSON.parse(server.cli("-2", "--json", ...args));
  const commands = ask("keys", "*").sort().map((key) =>
    ({
      string: () => ["set", key, ask("get", key)],
      list: () => ["rpush", key, ...ask("lrange", key, "0", "-1")],
      set: () => ["sadd", key, ...ask("smembers", key)],
      hash: () => ["hset", key, ...ask("hgetall", key)],
      zset: () => ["zadd", key, ...ask("zrange", key, "0", "-1", "withscores").reverse()],
    })[ask("type", key)]()
  );
  writeFileSync(fixture("redis.jsonl"), commands.map((one) => `${JSON.stringify(one)}\n`).join(""));
  await server.kill();
}

/** Plays the days of model/days/. It reads the same variables as model.extra.test.ts. */
import process from "node:process";
import { shard, size } from "../helpers/size.ts";
import { playSeeds } from "./model/seeds.ts";

const first = Number(process.env.AGENTQ_TEST_SEED) || 1;

const length = Number(process.env.AGENTQ_TEST_SEEDS) || size(1, 60);
const seeds = Array.from({ length }, (_, index) => first + index);

playSeeds("days", shard(seeds));
playSeeds("mixed days", shard(seeds));

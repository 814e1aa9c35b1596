/** Seeds whose stories once published the wrong files, or ended in a needless refusal. */
import { playSeeds } from "./model/seeds.ts";

playSeeds("basic", [20261171, 20261201, 20261213, 20261234, 20261307]);
playSeeds("full", [
  3003,
  777033,
  20261140,
  20261148,
  20261158,
  20261169,
  20261223,
  20261272,
  20261311,
]);

import { hostContract, requestBudget } from "./contract.ts";
import { github } from "./fake-github.ts";
import { gitlab } from "./fake-gitlab.ts";
import { startFake } from "./fake-host.ts";

hostContract("GitHub", () => startFake(github));
hostContract("GitLab", () => startFake(gitlab));
requestBudget("GitHub", () => startFake(github));
requestBudget("GitLab", () => startFake(gitlab));

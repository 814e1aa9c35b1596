import { after } from "node:test";
import { hostContract } from "../hosts/contract.ts";
import { giteaRepositories } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());

hostContract("Gitea", giteaRepositories(gitea));

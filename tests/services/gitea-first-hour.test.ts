/** The README's commands on a real Gitea, under each kind of branch protection. */
import { after } from "node:test";
import { firstHour } from "../hosts/first-hour.ts";
import { giteaRepositories } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());

firstHour("Gitea", giteaRepositories(gitea));

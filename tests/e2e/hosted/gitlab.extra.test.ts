import { gitlab } from "../../hosts/fake-gitlab.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { hostedStories, withdrawnApproval } from "../../hosts/stories.ts";

hostedStories("GitLab", () => startFake(gitlab));
withdrawnApproval("GitLab", () => startFake(gitlab));

import { github } from "../../hosts/fake-github.ts";
import { gitlab } from "../../hosts/fake-gitlab.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { firstHour } from "../../hosts/first-hour.ts";

firstHour("GitHub", () => startFake(github));
firstHour("GitLab", () => startFake(gitlab));

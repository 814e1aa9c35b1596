import { github } from "../../hosts/fake-github.ts";
import { gitlab } from "../../hosts/fake-gitlab.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { hostedLandings } from "../../hosts/landings.ts";

hostedLandings("GitHub", () => startFake(github));
hostedLandings("GitLab", () => startFake(gitlab));

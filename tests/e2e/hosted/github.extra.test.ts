import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { hostedStories } from "../../hosts/stories.ts";

hostedStories("GitHub", () => startFake(github));

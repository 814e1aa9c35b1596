/** Short stories of the model of tasks, for situations that few seeds reach. */
import { binary } from "../../e2e/harness/agent.ts";
import { scenario } from "../../e2e/harness/scenario.ts";
import { playTasks, type TaskAction } from "../model/tasks/stories.ts";

const COLLEAGUE_APPENDS: TaskAction = { name: "submit", agent: 1, edit: "append" };
const APPEND: TaskAction = { name: "submit", edit: "append" };

const STORIES: Record<string, TaskAction[]> = {
  "a task conflicts while the next one is being edited": [COLLEAGUE_APPENDS, APPEND, {
    name: "edit",
    edit: "append",
  }],
  "the lower of two tasks conflicts": [COLLEAGUE_APPENDS, APPEND, { name: "submit" }],
  "a draft builds on a task that is given up": [APPEND, { name: "edit", edit: "append" }, {
    name: "abandon",
  }],
};

for (const [name, story] of Object.entries(STORIES)) {
  scenario(name, async () => void await playTasks(binary(), "squash", story));
}

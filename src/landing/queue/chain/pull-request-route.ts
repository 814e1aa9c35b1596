/** How work lands if its author cannot push to the queue. See client/labels/. */

/** The label in the workflow that `init --workflow` writes. */
export const WORKFLOW_LABEL = "land";

/** The end of a hint. */
export const PULL_REQUEST_ROUTE: string =
  `Open a pull request with the label that the project's agentq land --label takes, usually "${WORKFLOW_LABEL}". ` +
  "A maintainer sets that up with agentq init --workflow. Your work has not landed until a comment there says so.";

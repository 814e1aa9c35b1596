/** What hosts say when they do not serve a request, each with its public source. */

/** The reason for a ref. Source: https://github.com/cli/cli/issues/13635 */
export const WORKFLOW_TIMEOUT =
  "Unable to determine if workflow can be created or updated due to timeout; `workflows` scope may be required.";

/** Source: gitlabhq/gitlab-shell, internal/handler/exec.go */
export const GITALY_DOWN =
  "The git server, Gitaly, is not available at this time. Please contact your administrator.";

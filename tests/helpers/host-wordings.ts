/** What hosts say when they do not serve a request, each with its public source. */

/** The reason for a ref. Source: https://github.com/cli/cli/issues/13635 */
export const WORKFLOW_TIMEOUT =
  "Unable to determine if workflow can be created or updated due to timeout; `workflows` scope may be required.";

/** Source: gitlabhq/gitlab-shell, internal/handler/exec.go */
export const GITALY_DOWN =
  "The git server, Gitaly, is not available at this time. Please contact your administrator.";

/** The reason for a ref. Source: https://github.com/DataChefHQ/aws-data-landing-zone/issues/29 */
export const NO_WORKFLOW_SCOPE =
  "refusing to allow a Personal Access Token to create or update workflow `.github/workflows/ci.yml` without `workflow` scope";

/** A line of the output, below GH013. Source: https://github.com/dmf-mxl/mxl/pull/355 */
export const NO_WORKFLOW_PERMISSION =
  "- refusing to allow a GitHub App to create or update workflow `.github/workflows/ci.yml` without `workflows` permission";

/** Source: renovatebot/renovate, lib/util/git/errors.spec.ts */
export const restrictedPath = (ref: string, path: string): string =>
  `error: GH013: Repository rule violations found for ${ref}.

- GITHUB PUSH PROTECTION
    Resolve the following violations before pushing again

    - File path is restricted
      Found 1 violation:

      ${path}
`;

/** It stands under the same heading. Source: https://github.com/palxiao/poster-design/issues/140 */
export const FOUND_SECRET = "    - Push cannot contain secrets\n";

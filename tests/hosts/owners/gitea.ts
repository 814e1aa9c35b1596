import { until } from "../../e2e/harness/scenario.ts";
import { jobUrl } from "../hosted-repository.ts";
import type { Accounts, Owner } from "./owner.ts";

export function giteaOwner({ owner: api, ownerName, agent }: Accounts): Owner {
  const allowFastForward = async (allow_fast_forward_only_merge: boolean) =>
    void await api("PATCH", "", { has_pull_requests: true, allow_fast_forward_only_merge });
  // Gitea handles the first push in the background, and an empty repository has no pull requests.
  const firstPush = () => until("the first push", async () => !(await api("GET", "")).empty);
  return {
    async protect({ approvals = 0, exempt = false, checks = ["ci"], dismisses = false } = {}) {
      await firstPush();
      await api("POST", "/branch_protections", {
        rule_name: "main",
        enable_push: true,
        enable_push_whitelist: !exempt,
        push_whitelist_usernames: [ownerName],
        enable_status_check: checks.length > 0,
        status_check_contexts: checks,
        dismiss_stale_approvals: dismisses,
        required_approvals: approvals,
      });
    },
    async unprotect() {
      await firstPush();
      for (const { rule_name } of await api("GET", "/branch_protections")) {
        await api("DELETE", `/branch_protections/${encodeURIComponent(rule_name)}`);
      }
      await allowFastForward(true);
    },
    forbidFastForward: () => allowFastForward(false),
    allowFastForward: () => allowFastForward(true),
    async report(commit, state, context = "ci") {
      await api("POST", `/statuses/${commit}`, { state, context, target_url: jobUrl(context) });
    },
    openPull: async (head, title = head) =>
      (await agent("POST", "/pulls", { head, base: "main", title })).number,
    closePull: async (number) => void await api("PATCH", `/pulls/${number}`, { state: "closed" }),
    async review(number, approves) {
      const event = approves ? "APPROVED" : "REQUEST_CHANGES";
      await api("POST", `/pulls/${number}/reviews`, { event, body: "Reviewed." });
    },
    async label(number, name) {
      const { id } = (await api("GET", "/labels")).find((label) => label.name === name) ??
        await api("POST", "/labels", { name, color: "#00aabb" });
      await api("POST", `/issues/${number}/labels`, { labels: [id] });
    },
    comments: async (number) =>
      (await api("GET", `/issues/${number}/comments`)).map(({ body }) => body),
    async pulls() {
      const pulls = await api("GET", "/pulls?state=all&limit=50");
      return pulls.sort((a, b) => a.number - b.number).map((pull) => ({
        ...pull,
        source: pull.head.label,
        state: pull.merged ? "merged" : pull.state,
      }));
    },
  };
}

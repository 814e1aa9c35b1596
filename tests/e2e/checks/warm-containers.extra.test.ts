/** Who may rely on an installation, among containers that each have a host name and a root file system. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { run } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { installingProject } from "./installing.ts";

/** Only `/box` is the container's own. All other folders are mounted into it, like volumes. */
const ENTER = `set -e; PATH=$PATH:/usr/bin:/usr/sbin; root=$0; hostname "$1"; shift
mount --bind "$root" "$root"
for p in /*; do
  if [ -L "$p" ]; then ln -sfn "$(readlink "$p")" "$root$p"
  elif [ -d "$p" ] && [ "$p" != /box ]; then mkdir -p "$root$p"; mount --rbind "$p" "$root$p"; fi
done
exec chroot "$root" env -C "$PWD" "$@"`;

/** A copy of an image has new inodes. */
function container(hostname, image) {
  const root = tempDir();
  if (image) fs.cpSync(join(image.root, "box"), join(root, "box"), { recursive: true });
  else fs.mkdirSync(join(root, "box"));
  return { root, wrapper: ["/usr/bin/unshare", "-Urmu", "/bin/sh", "-c", ENTER, root, hostname] };
}

scenario(
  "a container of a warmed image installs nothing, unless a mount replaces its state",
  async () => {
    const { clone, submit, installs, state } = installingProject();
    const env = { AGENTQ_STATE: "/box/state" };
    const [image, first] = [container("image-builder"), clone({ env })];
    assert.equal((await run(first, ["warm"], { wrapper: image.wrapper })).status, 0);
    const bootId = fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
    assert.throws(() =>
      execFileSync("grep", [
        "-r",
        "-eimage-builder",
        `-e${bootId}`,
        join(image.root, "box"),
        first.dir,
      ])
    );
    for (const agent of [first, clone({ env })]) {
      const { status, stderr } = await submit(agent, {}, container(agent.name, image));
      assert.deepEqual([status, installs()], [0, 1], stderr);
    }
    first.env.AGENTQ_STATE = state;
    const { stderr } = await submit(first, {}, container("third", image));
    assert.match(stderr, /setup runs again because the mount of the checkouts/);
  },
);

for (const hostnames of [["one", "two"], ["same", "same"]]) {
  scenario(`shallow clones in one volume each install, on hosts ${hostnames}`, async () => {
    const { clone, submit } = installingProject({
      install: "cp package-lock.json /box/installed",
      check: "{ test ! -e needs || test $(cat needs) = $(cat /box/installed); }",
    });
    const [a, b] = hostnames.map((name) => [clone({ clone: ["--depth", "1"] }), container(name)]);
    const statusOf = async ([agent, box], files) => (await submit(agent, files, box)).status;
    assert.equal(await statusOf(a, {}), 0);
    assert.equal(await statusOf(b, { "package-lock.json": "2" }), 0);
    assert.equal(await statusOf(a, { needs: "1" }), 1);
  });
}

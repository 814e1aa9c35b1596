/** Keys are found from the top of the clone, and read in PKCS#8 too. */
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { appendFileSync, chmodSync, renameSync } from "node:fs";
import { after, test } from "node:test";
import { commit, makeRepo, write } from "../../helpers/git.ts";
import { startSshd } from "../../helpers/git-servers.ts";
import { readFrom } from "../read-from.ts";

const dir = makeRepo();
commit(dir, "first");
const sshd = await startSshd();
after(() => sshd.stop());
const url = `ssh://${sshd.user}@127.0.0.1:${sshd.port}${dir}`;
renameSync(sshd.key, `${dir}/key`);

test("the ssh program runs at the top of the clone", async () => {
  const [command, PATH] = [sshd.ssh.replace(sshd.key, "key"), "/usr/bin:/bin"];
  await readFrom(dir, url, { "core.sshCommand": command }, { PATH });
  write(dir, "wrapper", `#!/bin/sh\nexec ${command} "$@"`);
  chmodSync(`${dir}/wrapper`, 0o755);
  await readFrom(dir, url, {}, { PATH, GIT_SSH: "./wrapper" });
  write(dir, "wrapper", `exec ${command} "$@"`);
  await readFrom(dir, url, {}, { PATH, GIT_SSH: "./wrapper" });
});

/** Older versions of ssh-keygen read no Ed25519 key in PKCS#8. */
function publicLine(kind: string, path: string): string {
  if (kind !== "ed25519") return execFileSync("ssh-keygen", ["-yf", path], { encoding: "utf8" });
  const der = execFileSync("openssl", ["pkey", "-in", path, "-pubout", "-outform", "der"]);
  const blob = Buffer.concat([Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20"), der.subarray(-32)]);
  return `ssh-ed25519 ${blob.toString("base64")}\n`;
}

for (const kind of ["rsa", "P-256", "P-384", "P-521", "ed25519"]) {
  test(`the embedded client logs in with ${kind} in PKCS#8`, async () => {
    const path = `${dir}/${kind}`;
    const algorithm = kind.startsWith("P-")
      ? ["EC", "-pkeyopt", `ec_paramgen_curve:${kind}`]
      : [kind];
    execFileSync("openssl", ["genpkey", "-quiet", "-algorithm", ...algorithm, "-out", path]);
    appendFileSync(`${sshd.home}/../authorized`, publicLine(kind, path));
    write(sshd.home, ".ssh/config", `IdentityFile ${kind}\n`);
    await readFrom(dir, url, {}, { PATH: "", HOME: sshd.home });
  });
}

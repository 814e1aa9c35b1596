/** Which addresses in a lock file other machines may not reach. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { privateHostsIn } from "../../../src/landing/client/submission/notices/private-hosts.ts";

const hostsIn = (hosts: string[]) =>
  privateHostsIn(hosts.map((host) => `"resolved": "https://${host}/@scope/one.tgz",`).join("\n"));

test("loopback and private hosts are found", () => {
  const hosts = `localhost:4873 127.0.0.1 0.0.0.0:80 10.1.2.3 172.31.0.1 192.168.1.1 100.64.0.1
    [::1]:8080 [fd00::1] verdaccio host.docker.internal proxy.svc.cluster.local`.split(/\s+/);
  assert.deepEqual(hostsIn(hosts), hosts);
});

test("public hosts and other schemes are not", () => {
  const hosts = `registry.npmjs.org 172.32.0.1 100.128.0.1 10.example.com localhost.example.com
    user:password@example.com [2001:db8::1]`.split(/\s+/);
  assert.deepEqual(hostsIn(hosts), []);
  assert.deepEqual(privateHostsIn("file://vendor/one git+ssh://git@example.com:team/one.git"), []);
});

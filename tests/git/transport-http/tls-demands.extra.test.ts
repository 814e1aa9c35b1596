/** Every setting that restricts which servers are trusted is either enforced or rejected. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { obeysCipherList } from "../../../src/platform/tls-files.ts";
import { commit, makeRepo, write } from "../../helpers/git.ts";
import { readFrom } from "../read-from.ts";
import { openssl } from "./certificates.ts";
import { serveGit } from "./server.ts";

const dir = makeRepo();
commit(dir, "first");
const file = (name: string) => readFileSync(`${dir}/${name}`);
function certify(name: string, by: string | null, ...extensions: string[]): void {
  const own =
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -out ${name}.pem`;
  const signed = by === null ? [] : ["-CA", `${by}.pem`, "-CAkey", `${by}.key`];
  openssl(
    dir,
    ...own.split(" "),
    "-subj",
    `/CN=${name}`,
    ...signed,
    ...extensions.flatMap((one) => ["-addext", one]),
  );
  openssl(dir, "pkey", "-in", `${name}.key`, "-pubout", "-out", `${name}.pub`);
}
certify("root", null);
certify("middle", "root");
certify("sibling", "root");
certify(
  "s",
  "middle",
  "subjectAltName=IP:127.0.0.1,DNS:origin.example",
  "basicConstraints=CA:FALSE",
);
openssl(dir, "pkey", "-in", "s.key", "-pubout", "-outform", "der", "-out", "s.der");
const RIGHT = `sha256//${createHash("sha256").update(file("s.der")).digest("base64")}`;
const WRONG = `sha256//${"A".repeat(43)}=`;

const server = await serveGit(dir, {
  tls: { key: file("s.key"), cert: Buffer.concat([file("s.pem"), file("middle.pem")]) },
});
after(() => server.close());
const read = (config: Record<string, string>, url = server.url) =>
  readFrom(dir, `${url}/.git`, { "http.sslCAInfo": "root.pem", ...config });
const UNPINNED = { code: "tls-error", message: /http.pinnedPubkey/ };

test("http.pinnedPubkey accepts a hash, a PEM file or a DER file", async () => {
  for (const pin of [`${WRONG};${RIGHT}`, "s.pub", "s.der"]) {
    await read({ "http.pinnedPubkey": pin });
  }
  await read({ "http.pinnedPubkey": RIGHT, "http.sslVerify": "false" });
});

test("no request is sent to a server whose key does not match the pin", async () => {
  server.log.length = 0;
  await assert.rejects(read({ "http.pinnedPubkey": "middle.pub" }), UNPINNED);
  await assert.rejects(read({ "http.pinnedPubkey": WRONG, "http.sslVerify": "false" }), UNPINNED);
  const mine = server.url.replace("//", "//me@");
  await assert.rejects(read({ [`http.${mine}.pinnedPubkey`]: WRONG }, mine), UNPINNED);
  assert.deepEqual(server.log, []);
});

test("a pinned key also applies to the target of a redirect", async () => {
  const front = await serveGit(dir);
  front.intercept = ({ url }, response) => {
    response.writeHead(302, { Location: server.url + url }).end();
    return true;
  };
  await assert.rejects(read({ [`http.${front.url}.pinnedPubkey`]: WRONG }, front.url), UNPINNED)
    .finally(front.close);
});

test("a trusted intermediate CA validates only the certificates that it issued", async () => {
  await read({ "http.sslCAInfo": "middle.pem" });
  await assert.rejects(read({ "http.sslCAInfo": "sibling.pem" }), { code: "tls-error" });
  write(dir, "trusted/one", file("middle.pem"));
  await read({ "http.sslCAInfo": "sibling.pem", "http.sslCAPath": "trusted" });
});

test("http.curloptResolve sets the address, and the certificate is checked against the host name", async () => {
  const config = { "http.curloptResolve": `*:${server.port}:127.0.0.1` };
  await read(config, `https://origin.example:${server.port}`);
  await assert.rejects(read(config, `https://other.example:${server.port}`), { code: "tls-error" });
});

test("an https proxy is verified with http.proxySSLCAInfo", async () => {
  const via = (ca: string) =>
    read(
      { "http.proxy": server.url, "http.proxySSLCAInfo": ca, "http.sslVerify": "false" },
      "http://origin.example",
    );
  server.log.length = 0;
  await assert.rejects(via("sibling.pem"), { code: "tls-error" });
  assert.equal(server.log.length, 0);
  // The server is not a proxy, so the read fails, but it receives the request.
  await assert.rejects(via("root.pem"));
  assert.notEqual(server.log.length, 0);
});

test("an invalid or unsupported TLS or proxy setting is rejected by name", async () => {
  const cases: Record<string, string>[] = [
    ...["", "sha256//short", "absent", "s.key"].map((pin) => ({ "http.pinnedPubkey": pin })),
    { "http.sslVersion": "tls13" },
    { "http.sslCipherList": "nonsense" },
    { "http.curloptResolve": "host:443" },
    { "http.schannelCheckRevoke": "true", "http.sslBackend": "schannel" },
    { "http.proxyAuthMethod": "digest", "http.proxy": "http://me:secret@127.0.0.1:1" },
  ];
  for (const config of cases) {
    await assert.rejects(read(config), {
      code: "config-invalid",
      message: new RegExp(Object.keys(config)[0]!),
    });
  }
});

test("a server that does not meet http.sslVersion or http.sslCipherList is rejected", async () => {
  const cipher = "ECDHE-ECDSA-AES128-GCM-SHA256";
  const args =
    `s_server -accept 127.0.0.1:0 -www -tls1_2 -cipher ${cipher} -cert s.pem -key s.key -cert_chain middle.pem`;
  const old = spawn("openssl", args.split(" "), { cwd: dir, stdio: ["ignore", "pipe", "ignore"] });
  try {
    const url = await new Promise<string>((resolve) => {
      let said = "";
      old.stdout.on("data", (data) => {
        const at = /ACCEPT (\S+)\n/.exec(said += data)?.[1];
        if (at) resolve(`https://${at}`);
      });
    });
    // After a successful handshake the read still fails, because this is not a git server.
    const [through, refused] = [{ code: "protocol-error" }, {
      code: "tls-error",
      hint: /sslVersion/,
    }];
    await assert.rejects(read({ "http.sslVersion": "tlsv1.2" }, url), through);
    await assert.rejects(read({ "http.sslVersion": "tlsv1.3" }, url), refused);
    await assert.rejects(
      read({ "http.sslCipherList": "ECDHE-ECDSA-AES256-GCM-SHA384" }, url),
      refused,
    );
    await assert.rejects(read({ "http.sslCipherList": "TLS_AES_256_GCM_SHA384" }, url), {
      code: /tls-error|config-invalid/,
    });
    await assert.rejects(
      read({ "http.sslCipherList": cipher }, url),
      obeysCipherList() ? through : refused,
    );
  } finally {
    old.kill();
  }
});

test("the hint names the CA file in use and its source", async () => {
  await assert.rejects(read({ "http.sslCAInfo": "sibling.pem" }), {
    hint: /"sibling.pem" \(http.sslCAInfo\)/,
  });
  await assert.rejects(
    readFrom(dir, `${server.url}/.git`, { "http.sslCAInfo": "root.pem" }, {
      GIT_SSL_CAINFO: "sibling.pem",
    }),
    { hint: /"sibling.pem" \(GIT_SSL_CAINFO\).*overrides/ },
  );
});

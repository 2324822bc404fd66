import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { unfinished } from "../../src/node/storage/directory/text-files.ts";
import { SECRETS_FILE } from "../../src/node/storage/format/schema.ts";
import { TEST_CERT, TEST_KEY } from "../framework/certificates/certificate.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";

t.test("a node keeps serving when files that it does not store data in fail", async (t) => {
  const directory = tempDirectory(t);
  const keyLog = join(directory, "key-log");
  const tls = join(directory, "tls");
  const [cert, key] = [join(tls, "cert.pem"), join(tls, "key.pem")];
  mkdirSync(tls);
  writeFileSync(cert, TEST_CERT);
  writeFileSync(key, TEST_KEY, { mode: 0o600 });
  const startArguments = ["--key-log", keyLog, "--http-tls-cert", cert, "--http-tls-key", key];
  const dir = join(directory, "nodes");
  const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true, startArguments, hasHttp: true });
  const client = await cluster.client({ timeoutMs: 20_000 });
  const node = present(cluster.list()[0], "there is one node");
  const address = present(cluster.addresses()[0], "there is one node");
  const log = (): string => readFileSync(node.log, "utf8");
  // Unlike a directory without rights, a loop of links also stops root.
  rmSync(tls, { recursive: true });
  symlinkSync(tls, tls);
  while (!/http_certificate_kept|fatal/.test(log())) await setTimeout(50);
  t.match(log(), /http_certificate_kept.*ELOOP/);
  rmSync(keyLog);
  mkdirSync(keyLog);
  mkdirSync(join(node.dir, unfinished(SECRETS_FILE)));
  // The node measures the file of its log, which it has open already.
  const measured = join(node.dir, "log/data.mdb");
  renameSync(measured, `${measured}.aside`);
  symlinkSync("data.mdb", measured);
  while (!/disk_not_measured|fatal/.test(log())) await setTimeout(50);
  renameSync(`${measured}.aside`, measured);
  t.equal((await client.put("a", "1")).version, 1);
  t.match(log(), /disk_not_measured.*ELOOP/);
  t.match(log(), /key_log_not_written.*EISDIR/);
  await t.rejects(client.operator.changeKeys(address, { kind: "new-pair" }), /cannot save its keys/);
  t.equal((await client.put("a", "2")).version, 2);
});

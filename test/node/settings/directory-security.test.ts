import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { newKeyPair } from "../../../src/node/settings/cluster-secrets.ts";
import { loadConfig } from "../../../src/node/settings/config.ts";
import { keysOf, refuseLostKeys } from "../../../src/node/settings/directory-security.ts";
import { formatNodeKeys } from "../../../src/node/settings/node-keys-text.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { membershipOf } from "../../framework/fixtures/paxos.ts";

const random = new SystemRandom();
const KEYS = { pairs: [newKeyPair(random)], clusterKeys: [random.bytes(32)], founder: undefined };
const dir = mkdtempSync(join(tmpdir(), "kvd-security-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const configured = (security?: string) => {
  const flags = { data_dir: dir, ...(security !== undefined && { security }) };
  return loadConfig({ file: undefined, environment: {}, flags }).config;
};

t.test("without keys a node is plain only when that was said", async (t) => {
  t.throws(() => keysOf(configured()), { reason: "usage", message: /security is not set.* has no keys/ });
  t.throws(() => keysOf(configured()), /if this node ran before, check that its disk is mounted/);
  mkdirSync(join(dir, "log"));
  t.throws(() => keysOf(configured()), /kvadm cluster secure/);
  t.equal(keysOf(configured("plain")), undefined);
  t.equal(keysOf(configured("auto")), undefined);
});

t.test("a directory with keys is encrypted, and never plain", async (t) => {
  const file = join(dir, "keys");
  writeFileSync(file, formatNodeKeys(KEYS), { mode: 0o600 });
  t.same(keysOf(configured()), KEYS);
  t.same(keysOf(configured("auto")), KEYS);
  t.throws(() => keysOf(configured("plain")), {
    reason: "usage",
    message: /has keys.*remove 'security: plain' from/,
  });
  chmodSync(file, 0o604);
  t.throws(() => keysOf(configured()), { reason: "local", message: /chmod o=/ });
  chmodSync(file, 0o600);
  writeFileSync(file, "");
  t.throws(() => keysOf(configured()), { reason: "local", message: /cannot load/ });
});

const [MEMBER] = membershipOf(1).members;

t.test("a member that others know by its key does not start without it", async (t) => {
  t.ok(MEMBER);
  if (MEMBER === undefined) return;
  const keyed = { ...MEMBER, key: KEYS.pairs[0]?.publicKey ?? random.bytes(32) };
  t.throws(() => refuseLostKeys(dir, keyed, undefined), {
    reason: "unhealthy",
    message: /'keys' in .* is missing/,
  });
  t.doesNotThrow(() => refuseLostKeys(dir, keyed, KEYS));
  t.doesNotThrow(() => refuseLostKeys(dir, MEMBER, undefined));
});

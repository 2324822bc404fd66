import t from "tap";
import { newKeyPair } from "../../../src/node/settings/cluster-secrets.ts";
import { formatNodeKeys, parseNodeKeys } from "../../../src/node/settings/node-keys-text.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { n } from "../../framework/fixtures/paxos.ts";

const random = new SystemRandom();
const KEYS = {
  pairs: [newKeyPair(random), newKeyPair(random)],
  clusterKeys: [random.bytes(32), random.bytes(32)],
  founder: { id: "admin", verifier: random.bytes(32) },
};

t.test("keys survive their file in their order, the one in force first", async (t) => {
  t.same(parseNodeKeys(formatNodeKeys(KEYS)), KEYS);
  const later = { ...KEYS, founder: undefined, memberKeys: new Map([[n(2), random.bytes(32)]]) };
  t.same(parseNodeKeys(formatNodeKeys(later)), later);
});

t.test("a text that is not whole says what is missing", async (t) => {
  const text = formatNodeKeys(KEYS);
  t.throws(() => parseNodeKeys(text.replace("format: 1", "format: 9")), /format 9 is not supported/);
  t.throws(() => parseNodeKeys(text.slice(0, text.indexOf("cluster_keys"))), /cluster_keys/);
  t.throws(() => parseNodeKeys(formatNodeKeys({ ...KEYS, pairs: [] })), /private_keys: at least one/);
  t.throws(() => parseNodeKeys(""));
});

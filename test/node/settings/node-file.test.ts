import t from "tap";
import { withLearner } from "../../../src/core/paxos/membership/membership-step.ts";
import { newClusterSecrets } from "../../../src/node/settings/cluster-secrets.ts";
import {
  formatNodeFile,
  type NodePlan,
  parseNodeFile,
  plannedMember,
} from "../../../src/node/settings/node-file.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { joining, membershipOf, n } from "../../framework/fixtures/paxos.ts";

const crypto = new SystemCrypto();
const PLAN = {
  clusterId: new Uint8Array(32).fill(0xab),
  genesis: membershipOf(3),
  node: n(4),
  joined: withLearner(membershipOf(3), joining(4), "joining"),
};

t.test("a plan survives its file, which says to people whose it is", async (t) => {
  const text = formatNodeFile(PLAN, crypto);
  t.same(parseNodeFile(text, crypto), PLAN);
  t.match(text, /^# n4 joins a kvd cluster, at 127\.0\.0\.1:7403/);
  t.equal(plannedMember(PLAN).name, "n4");
});

t.test("a file that was changed by hand, or cut short, is refused", async (t) => {
  const text = formatNodeFile(PLAN, crypto);
  t.throws(() => parseNodeFile(text.replace("node: 4", "node: 3"), crypto), /file was changed/);
  t.throws(() => parseNodeFile(text.replace("cluster_id: ab", "cluster_id: ac"), crypto), /file was changed/);
  t.throws(() => parseNodeFile(text.replace("cluster_id: ab", "cluster_id: "), crypto), /cluster_id: 64/);
  t.throws(
    () => parseNodeFile(text.replace("genesis: ", "genesis: x"), crypto),
    /genesis: must be hexadecimal/,
  );
  t.throws(() => parseNodeFile(text.replace(/membership: \w+/, "membership: '00'"), crypto), /membership/);
  t.throws(() => parseNodeFile(text.replace("format: 1", "format: 2"), crypto), /format 2 is not supported/);
  const future = text.replace("format: 1", "format: 6\nshards: 7");
  t.throws(
    () => parseNodeFile(future, crypto),
    /format 6 is not supported.* a newer kvd wrote the file; install/,
  );
  t.throws(() => parseNodeFile(`${text}more: 1\n`, crypto), /more/);
  t.throws(() => parseNodeFile("", crypto));
  t.throws(() => parseNodeFile("[", crypto));
});

t.test("a file that names no node is refused", async (t) => {
  t.throws(() => plannedMember({ ...PLAN, node: n(9) }), /9 is not in the membership/);
});

t.test(
  "the files of an encrypted cluster hold the keys of each node, and all know all public ones",
  async (t) => {
    const members = [
      { name: "n1", host: "10.0.0.1", port: 7400 },
      { name: "n2", host: "kv.example", port: 7400 },
    ];
    const { plans, files } = newClusterSecrets(members, { crypto, random: new SystemRandom() });
    t.same([...files.keys()], ["n1.node", "n2.node", "admin.key"]);
    for (const [index, plan] of plans.entries()) {
      const text = files.get(`n${index + 1}.node`) ?? "";
      t.match(text, /^# SECRET: /);
      t.same(parseNodeFile(text, crypto), plan);
      t.same(plannedMember(plan).key, plan.keys?.pairs[0]?.publicKey);
      t.throws(() => parseNodeFile(text.replace("id: admin", "id: other"), crypto), /file was changed/);
      t.throws(() => parseNodeFile(text.replace(/- \w+/, "- zz"), crypto), /64 hexadecimal digits/);
    }
    t.notSame(plans[0]?.keys?.pairs, plans[1]?.keys?.pairs);
    t.same(plans[0]?.keys?.clusterKeys, plans[1]?.keys?.clusterKeys);
  },
);

t.test("a certificate survives CRLF, and the checksum covers it", async (t) => {
  const deps = { crypto, random: new SystemRandom() };
  const { plans } = newClusterSecrets([{ name: "n1", host: "10.0.0.1", port: 7400 }], deps);
  const plan = { ...(plans[0] ?? PLAN), tls: "-----BEGIN X-----\nabc\n-----END X-----\n" };
  const text = formatNodeFile(plan, crypto);
  t.same(parseNodeFile(text.replaceAll("\n", "\r\n"), crypto), plan);
  t.throws(() => parseNodeFile(text.replace("  abc\n", "  abd\n"), crypto), /file was changed/);
});

t.test("inherited settings survive their file, and the checksum covers them", async (t) => {
  const plan = { ...PLAN, inherited: { settings: { "etcd.client_cert": "required" }, trust: "" } };
  const text = formatNodeFile(plan, crypto);
  t.same(parseNodeFile(text, crypto), plan);
  t.throws(() => parseNodeFile(text.replace("required", "optional"), crypto), /file was changed/);
});

t.test(
  "the origin of the admin key is a checked field, and is read from the comment of an older file",
  async (t) => {
    const deps = { crypto, random: new SystemRandom() };
    const { keyOrigin, ...plan } =
      newClusterSecrets([{ name: "n1", host: "10.0.0.1", port: 7400 }], deps).plans[0] ?? (PLAN as NodePlan);
    const text = formatNodeFile({ ...plan, keyOrigin: "inherited" }, crypto);
    t.equal(keyOrigin, "generated");
    t.equal(parseNodeFile(text.replaceAll(/^#.*\n/gm, ""), crypto).keyOrigin, "inherited");
    t.throws(() => parseNodeFile(text.replace(": inherited", ": generated"), crypto), /file was changed/);
    const old = `# ADMIN KEY: inherited. A restore reads this line.\n${formatNodeFile(plan, crypto)}`;
    t.equal(parseNodeFile(old, crypto).keyOrigin, "inherited");
  },
);

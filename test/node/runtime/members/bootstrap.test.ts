import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { newIncarnation } from "../../../../src/core/base/incarnation.ts";
import { withDisks } from "../../../../src/core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner, without } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { encodeHelloReply } from "../../../../src/core/wire/members/hello-codec.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { Bootstrap } from "../../../../src/node/runtime/members/bootstrap.ts";
import { Handshakes } from "../../../../src/node/runtime/members/handshakes.ts";
import { PeerDisks } from "../../../../src/node/runtime/members/peer-disks.ts";
import type { PeerLinks } from "../../../../src/node/runtime/members/peer-links.ts";
import type { PeerRecord } from "../../../../src/node/storage/storage.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { beforeBootstrap, membershipOf, n } from "../../../framework/fixtures/paxos.ts";

const random = new SeededRandom(1);
const GENESIS = beforeBootstrap(membershipOf(1));
const bootstrapped = (disk: Uint8Array) => withDisks(GENESIS, () => disk) as Membership;
const DISK = newIncarnation("init", 1_800_000_000_255, random);
const REAL = bootstrapped(DISK);
const SECOND = bootstrapped(newIncarnation("init", 1_800_000_000_256, random));
const grown = (from: Membership) =>
  withLearner(from, {
    name: `n${from.nextNodeId}`,
    address: { host: "127.0.0.1", port: from.nextNodeId },
    incarnation: new Uint8Array(0),
  });

function nodeOf(id: number, membership: Membership, peers: PeerRecord[] = [], joined = membership) {
  const roster = new Roster({}, membership);
  roster.update(membership, true);
  const incarnation = roster.diskOf(n(id)) ?? random.bytes(16);
  const context = fakeContext({
    identity: {
      clusterId: new Uint8Array(32),
      node: n(id),
      incarnation,
      startCount: 1,
      genesis: GENESIS,
      ...(id > 1 && { joined }),
    },
    roster,
    options: {},
    storage: { peers },
    commits: { addPeer: (record) => void peers.push(record) },
    alarms: { raise: () => undefined },
    retire: (why) => {
      throw new Error(why);
    },
  });
  const disks = new PeerDisks(context, () => CLUSTER_LATEST, undefined);
  return { context, disks, hello: { ...disks.helloTo(n(1)), witnessPromised: 1 } };
}

t.test("a second history can neither join nor retire the members of the first", async (t) => {
  const foreign = { kind: "refused", code: "foreign" };
  const { hello } = nodeOf(2, grown(SECOND));
  t.match(nodeOf(1, REAL).disks.judge(hello), foreign);
  t.match(nodeOf(1, grown(REAL)).disks.judge(hello), foreign);
  t.match(nodeOf(2, grown(SECOND)).disks.judge(nodeOf(1, REAL).hello), foreign);
  t.match(nodeOf(1, without(grown(SECOND), n(2))).disks.judge(nodeOf(2, grown(REAL)).hello), foreign);
  t.same(nodeOf(1, grown(SECOND)).disks.judge(hello), undefined, "its own member is admitted");
});

t.test("an accidental bootstrap ends when the grown cluster finds it", async (t) => {
  const { hello } = nodeOf(2, grown(REAL));
  const restored = bootstrapped(newIncarnation("restore", 1_900_000_000_000, random));
  t.equal(nodeOf(1, SECOND).disks.judge(hello)?.kind, "amnesia");
  t.equal(nodeOf(1, SECOND).disks.judge({ ...hello, witnessPromised: 0 })?.kind, "refused");
  const encrypted = (revision: number, hasClusterKey: boolean) => {
    const parts = { keyring: {}, homeState: { machine: { principals: { revision } } } };
    return new Bootstrap(fakeContext({ ...nodeOf(1, SECOND).context, ...parts })).conflictWith(
      hello,
      hasClusterKey,
    )?.kind;
  };
  t.equal(encrypted(2, true), "amnesia");
  t.equal(encrypted(2, false), "refused", "a principal cannot stop a node");
  t.equal(encrypted(3, true), "refused", "a former admin may have the cluster key");
  t.equal(nodeOf(1, restored).disks.judge(hello)?.kind, "refused");
});

t.test("a member whose disk the log names does not believe that it was wiped", async (t) => {
  const refuse = ({ context, disks }: ReturnType<typeof nodeOf>): void => {
    const peers: Partial<PeerLinks> = { onDown: () => n(2), linkTo: () => undefined };
    const refusal = encodeHelloReply({ kind: "refused", code: "amnesia", message: "wiped" });
    new Handshakes({ ...context, disks, trust: undefined }, peers as PeerLinks, context).onDown(
      1 as LinkId,
      "refused",
      refusal,
    );
  };
  t.doesNotThrow(() => refuse(nodeOf(1, grown(REAL))));
  t.throws(() => refuse(nodeOf(1, GENESIS)), { message: "forgotten" });
});

t.test("the bootstrap id outlives the first member, and a restart", async (t) => {
  const later = grown(without(grown(REAL), n(1)));
  const records: PeerRecord[] = [];
  const { bootstrap } = nodeOf(3, later, records).disks;
  bootstrap.learn(nodeOf(1, SECOND).hello);
  t.equal(bootstrap.id, undefined, "only a member can tell it");
  bootstrap.learn(nodeOf(2, later, [], grown(REAL)).hello);
  t.same(nodeOf(3, later, records).disks.bootstrap.id, DISK);
});

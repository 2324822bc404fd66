import t from "tap";
import { NOBODY } from "../../../../src/core/base/ids.ts";
import { MEMBERS_MAX } from "../../../../src/core/base/limits.ts";
import { without } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import type { MemberStep } from "../../../../src/core/wire/member-messages.ts";
import { FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { PinnedKeys } from "../../../../src/node/runtime/keys/pinned-keys.ts";
import type { PeerLinks } from "../../../../src/node/runtime/members/peer-links.ts";
import { ISOLATION_MS, PeerTrust } from "../../../../src/node/runtime/members/peer-trust.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import type { Consensus } from "../../../../src/node/runtime/replica/consensus.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf, n } from "../../../framework/fixtures/paxos.ts";
import { failureOf, SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const PATIENT = { timeoutMs: 30_000 };
const keyFilled = (byte: number) => new Uint8Array(32).fill(byte);

/** n1, which has no link to n2, and knows that n3 was removed. */
function loneNode() {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, wallMs: () => nowMs };
  const nothing = () => undefined;
  const [alarms, pins] = [new Alarms("n1", nothing), new PinnedKeys(clock)];
  const roster = new Roster({}, without(membershipOf(3), n(3)));
  const context = fakeContext({ self: n(1), name: "n1", clock, alarms, roster, log: nothing });
  const view = { leader: NOBODY };
  const peers: Partial<PeerLinks> = { linkTo: nothing, closeUntrusted: nothing, onReported: nothing };
  const trust = new PeerTrust(context, { view } as Consensus, peers as PeerLinks, pins);
  const alarmsAfter = (ms: number) => {
    trust.tick(nowMs);
    nowMs += ms;
    trust.tick(nowMs);
    return alarms.texts;
  };
  return { trust, pins, view, alarmsAfter };
}

t.test("a stranger is reported only while it dials a node that is isolated", async (t) => {
  const { trust, view, alarmsAfter } = loneNode();
  trust.onStranger(n(4), keyFilled(4));
  t.same(alarmsAfter(ISOLATION_MS - 1), []);
  t.match(alarmsAfter(1), [/as root on n1: kvadm member trust (04){32}$/]);
  t.same(alarmsAfter(60_000), []);
  view.leader = n(2);
  trust.onStranger(n(4), keyFilled(4));
  t.same(alarmsAfter(ISOLATION_MS), []);
  t.match(trust.approve(keyFilled(4)), /in contact with its cluster/);
});

t.test("a removed node is neither reported nor approved", async (t) => {
  const { trust, alarmsAfter } = loneNode();
  trust.onStranger(n(3), keyFilled(3));
  t.match(trust.approve(keyFilled(3)), /no new member with this key/);
  t.same(alarmsAfter(ISOLATION_MS), []);
});

t.test("an approval covers one key, and ends with the peer's removal", async (t) => {
  const { trust, pins } = loneNode();
  for (const byte of [4, 9]) trust.onStranger(n(4), keyFilled(byte));
  t.equal(trust.approve(keyFilled(4)), undefined);
  t.same([pins.has(keyFilled(4)), pins.has(keyFilled(9))], [true, false]);
  const membership = without(without(membershipOf(4), n(3)), n(4));
  trust.onAnnouncement(n(2), 1 as LinkId, { membership, settled: true, locations: [] });
  t.notOk(pins.has(keyFilled(4)));
});

t.test("many strangers neither fill the memory nor displace an earlier one", async (t) => {
  const { trust } = loneNode();
  for (let byte = 0; byte <= MEMBERS_MAX; byte++) trust.onStranger(n(4), keyFilled(byte));
  t.match(trust.approve(keyFilled(MEMBERS_MAX)), /no new member/);
  t.equal(trust.approve(keyFilled(0)), undefined);
});

/** n4 replaces n1 while n3 is down. Then n2 fails and n3 returns, so that a quorum needs two nodes that have never met. */
async function strandedNode(hasOperator = false) {
  const run = { seed: 1, crypto: new SystemCrypto(), settle: settledPromises };
  const cluster = new SlowCluster(run, { joiners: 1, hasOperator });
  const [n1, n2, n3, n4] = cluster.members as [Member, Member, Member, Member];
  const key = cluster.keys[3]!.pairs[0]!.publicKey;
  const admin = cluster.client(FIRST_ADMIN, cluster.members);
  const change = async (step: MemberStep) => {
    await cluster.host.sleep(1_000);
    const { membership } = await admin.operator.members(PATIENT);
    await admin.operator.changeMembers({ epoch: membership.epoch, step }, PATIENT);
  };
  const play = (story: () => Promise<void>) => cluster.play(story());
  await play(async () => {
    await admin.put("early", "1", PATIENT);
    await cluster.host.sleep(1_000);
    n3.kill();
    await change({ kind: "add", name: n4.name, address: n4.address, vote: false, key });
    n4.isInvited = true;
    n4.start();
    await change({ kind: "promote", name: n4.name });
    n1.isDismissed = true;
    await change({ kind: "remove", name: n1.name });
    n1.scrap();
    await admin.put("late", "1", PATIENT);
    n2.kill();
    n3.start();
    await cluster.host.sleep(2 * ISOLATION_MS);
  });
  const hasLateKey = async (consistency: "stale" | "linearizable") =>
    (await cluster.client(FIRST_ADMIN, [n3]).get("late", { consistency, ...PATIENT })).record !== undefined;
  return { cluster, n1, n2, n3, key, play, hasLateKey };
}

t.test("a node takes no log from an unknown member until its own root approves it", async (t) => {
  const { cluster, n1, n3, key, play, hasLateKey } = await strandedNode();
  await play(async () => {
    for (const principal of [FIRST_ADMIN, cluster.rootOf(n1)]) {
      const approval = cluster
        .client(principal, [n3])
        .operator.trustPeer(n3.address, key, { timeoutMs: 1_500 });
      t.match(await failureOf(approval), { message: /no leader has confirmed/ });
    }
    t.notOk(await hasLateKey("stale"));
    t.match(n3.status()?.alarms.join(), `kvadm member trust ${key.toHex()}`);
    const approve = () => cluster.client(cluster.rootOf(n3), [n3]).operator.trustPeer(n3.address, key);
    await Promise.all([approve(), approve()]);
    t.ok(await hasLateKey("linearizable"), "the two nodes form a quorum");
    t.notMatch(n3.status()?.alarms.join(), /member trust/);
    t.equal(await failureOf(approve()), undefined, "the command can be repeated");
  });
});

t.test("a node needs no approval once a member that it knows is back", async (t) => {
  const { n2, n3, play, hasLateKey } = await strandedNode();
  await play(async () => {
    n2.start();
    t.ok(await hasLateKey("linearizable"));
    t.notMatch(n3.status()?.alarms.join(), /member trust/);
  });
});

t.test("the simulator's operator responds to the alarm", async (t) => {
  const { play, hasLateKey } = await strandedNode(true);
  await play(async () => void t.ok(await hasLateKey("linearizable")));
});

import t from "tap";
import { nodeId, slot } from "../../../../src/core/base/ids.ts";
import type { StatePoint } from "../../../../src/core/wire/members/received.ts";
import { Agreement } from "../../../../src/node/runtime/replication/agreement.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const SELF = nodeId(1);
/** The hash of a correct state. */
const hashAt = (at: number): number => at * 31;
const point = (at: number, hash = hashAt(at)): StatePoint => ({ at: slot(at), hash });

/** One of `voters` voters that has applied up to `watermark`, and knows the hashes from `from` on. */
function member(voters: number, watermark: number, from = 1, disk: { mark?: string } = {}) {
  const alarms = new Map<string, string>();
  const quarantined: string[] = [];
  const agreement = new Agreement(
    fakeContext({
      self: SELF,
      marks: {
        disagreementOf: () => disk.mark,
        markDisagreement: (_group, mark) => void Object.assign(disk, { mark }),
      },
      alarms: {
        raise: (kind, text, subject = kind) => void alarms.set(subject, text),
        clear: (kind, subject = kind) => void alarms.delete(subject),
      },
      quarantine: (reason) => {
        quarantined.push(reason);
        throw new Error("quarantined");
      },
      groupRoster: { members: membershipOf(voters).members, nameOf: (node) => `n${node}` },
      state: {
        hashes: {
          watermark: slot(watermark),
          last: hashAt(watermark),
          at: (at) => (at >= from && at <= watermark ? { hash: hashAt(at), keys: 0 } : undefined),
        },
      },
    }),
  );
  return { agreement, alarms, quarantined };
}

t.test("a leader says up to where a majority has the hash that it has", async (t) => {
  const { agreement } = member(5, 100);
  t.equal(agreement.agreed, undefined, "one node is not a majority");
  agreement.onTold(nodeId(2), point(90), 0);
  t.equal(agreement.agreed, undefined);
  agreement.onTold(nodeId(3), point(80), 0);
  t.strictSame(agreement.agreed, point(80));
  agreement.onTold(nodeId(4), point(95), 0);
  t.strictSame(agreement.agreed, point(90));
  agreement.onTold(nodeId(9), point(100), 0);
  t.strictSame(agreement.agreed, point(90), "a non-voter does not count");
  t.strictSame(member(1, 7).agreement.agreed, point(7), "the only voter is a majority");
  const even = member(4, 50).agreement;
  even.onTold(nodeId(2), point(50), 0);
  t.equal(even.agreed, undefined, "half of the voters are not a majority");
});

t.test("a member whose hash is another than a majority's puts itself in quarantine", async (t) => {
  const { agreement, quarantined } = member(3, 100, 20);
  agreement.onAgreed(point(100));
  agreement.onAgreed(point(10, 7));
  agreement.onAgreed(point(101, 7));
  t.same(quarantined, [], "what is not known any more, or not yet, proves nothing");
  t.throws(() => agreement.onHeard(nodeId(2), "heartbeat", point(60, 7), 0), /quarantined/);
  t.match(quarantined, [/before slot 60: its hash is 00000000000744 instead of 00000000000007/]);
});

t.test("a leader raises an alarm for a member that differs, and does not count it", async (t) => {
  const { agreement, alarms } = member(3, 100);
  agreement.onHeard(nodeId(2), "heartbeat-ack", point(50), 0);
  t.equal(agreement.onTold(nodeId(3), point(60, 7), 0), false);
  t.match(alarms.get("state of n3"), /state of n3 differs .* kvadm check/);
  t.strictSame(agreement.agreed, point(50));
  agreement.onTold(nodeId(3), point(70), 0);
  t.equal(alarms.size, 0, "it has fetched the state of the others");
});

t.test("a leader that most voters differ from hands over, once a minute", async (t) => {
  const { agreement, quarantined } = member(3, 100);
  const differs = (node: number, at: number, nowMs: number): boolean =>
    agreement.onHeard(nodeId(node), "heartbeat-ack", point(at, 7), nowMs);
  t.equal(differs(2, 50, 1_000), false, "one of two is not most");
  t.equal(differs(3, 50, 1_000), true);
  t.equal(differs(3, 60, 60_000), false);
  t.equal(differs(3, 60, 61_000), true);
  t.equal(agreement.agreed, undefined);
  t.same(quarantined, [], "which of them is wrong the next leader will find");
});

t.test("followers send their hash, leaders the agreed one, and neither sends an empty one", async (t) => {
  const { agreement } = member(3, 100);
  t.strictSame(agreement.toTell("heartbeat-ack"), point(100));
  t.equal(agreement.toTell("heartbeat"), undefined);
  agreement.onTold(nodeId(2), point(9), 0);
  t.strictSame(agreement.toTell("heartbeat"), point(9));
  t.equal(agreement.toTell("accepted"), undefined);
  t.equal(member(3, 1).agreement.toTell("heartbeat-ack"), undefined, "without a state");
  t.equal(member(1, 1).agreement.toTell("heartbeat"), undefined);
});

const OTHER_LOG = { kind: "disagreement", member: nodeId(2), below: slot(40) } as const;

t.test("a member whose log differs from its leader's stays set aside after a restart", async (t) => {
  const disk = {};
  const before = member(3, 100, 1, disk);
  before.agreement.onDisagreement({ ...OTHER_LOG, isLeader: true });
  for (const { agreement, alarms } of [before, member(3, 100, 1, disk)]) {
    t.ok(agreement.isSetAside);
    t.match([...alarms.values()], [/n1 and n2 hold different values.* has stopped voting and replicating/]);
  }
});

t.test("a leader does not count a member with another log, and warns until it is removed", async (t) => {
  const { agreement, alarms } = member(3, 100);
  agreement.onDisagreement({ ...OTHER_LOG, isLeader: false });
  agreement.onTold(nodeId(2), point(90), 0);
  agreement.onMembership(membershipOf(2).members);
  t.strictSame([agreement.isSetAside, agreement.agreed, alarms.size], [false, undefined, 1]);
  agreement.onMembership(membershipOf(1).members);
  t.equal(alarms.size, 0);
});

import t from "tap";
import { type Failure, failure } from "../../../../src/core/base/errors.ts";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner, without } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { ChangeMembersRequest, MemberStep } from "../../../../src/core/wire/member-messages.ts";
import type { ReplyBody } from "../../../../src/core/wire/reply-messages.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { MemberChanges } from "../../../../src/node/runtime/operator/member-changes.ts";
import type { Origin } from "../../../../src/node/runtime/replies/replies.ts";
import { changeMembers } from "../../../../src/tools/members/change.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { joining, membershipOf, n } from "../../../framework/fixtures/paxos.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { FakeLeader } from "../requests/fake-leader.ts";

const THREE = membershipOf(3);
const ORIGIN = { link: 1, id: 7 } as unknown as Origin;
const REMOVE: MemberStep = { kind: "remove", name: "n3" };
const ADD: MemberStep = { kind: "add", name: "n4", address: { host: "127.0.0.1", port: 9 }, vote: true };

function harness(membership: Membership = THREE, groups = { map: EMPTY_MAP, answering: [n(1)] }) {
  const leader = new FakeLeader(membership);
  const answers: ReplyBody[] = [];
  const stored: (() => void)[] = [];
  const world: {
    forbidden: Failure | undefined;
    hasLastingKey: boolean;
    isCheckStuck?: boolean;
    isAuditStuck?: boolean;
  } = {
    forbidden: undefined,
    hasLastingKey: true,
  };
  const changes = new MemberChanges(
    fakeContext({
      identity: { clusterId: new Uint8Array(32), genesis: THREE, node: leader.node },
      clock: { nowMs: () => leader.nowMs, wallMs: () => 0 },
      roster: leader.roster,
      replies: {
        answer: (_origin, body) => answers.push(body),
        refuse: (_origin, reason) => answers.push({ kind: "failure", failure: reason }),
      },
      auditNotes: { addBefore: (_note, act) => stored.push(act) },
      peers: { hasLastingKey: () => world.hasLastingKey },
      rights: { refusal: () => world.forbidden },
      consensus: {
        get view() {
          return leader.view;
        },
        changeRefusal: () => leader.changeRefusal(),
      },
    }),
    leader,
    groups,
    { collect: (done) => world.isCheckStuck || done(undefined) },
  );
  const storeNotes = (): void => {
    if (world.isAuditStuck || stored.length === 0) return;
    for (const act of stored.splice(0)) act();
    changes.settle();
  };
  const ask = (step: MemberStep, fields: Partial<ChangeMembersRequest> = {}): void => {
    changes.ask(ORIGIN, {
      kind: "change-members",
      id: 7,
      timeoutMs: 10_000,
      epoch: leader.roster.membership.epoch,
      step,
      dryRun: false,
      ...fields,
    });
    storeNotes();
  };
  const tick = (ms = 10): void => {
    leader.nowMs += ms;
    changes.settle();
    storeNotes();
  };
  return { leader, answers, changes, ask, tick, world };
}

function failed(fields: Partial<Failure> | { message: RegExp }): object {
  return { kind: "failure", failure: fields };
}

t.test("a change begins only after its audit note is stored", async (t) => {
  const { leader, ask, tick, world } = harness();
  world.isAuditStuck = true;
  ask(REMOVE);
  tick();
  t.equal(leader.begun, undefined);
  world.isAuditStuck = false;
  tick();
  t.match(leader.begun, { members: { length: 2 } });
});

t.test("a change is answered when it is settled, and not before", async (t) => {
  const { leader, answers, ask, tick } = harness();
  ask(REMOVE);
  t.match(leader.begun, { epoch: 2, members: { length: 2 } });
  tick();
  leader.choose(false);
  tick();
  t.same(answers, []);
  leader.choose(true);
  tick();
  t.match(answers, [{ kind: "members", view: { settled: true, membership: { epoch: 2 } } }]);
});

t.test("a dry run changes nothing, and returns the resulting members", async (t) => {
  const { leader, answers, ask } = harness();
  ask(ADD, { dryRun: true });
  t.equal(leader.begun, undefined);
  t.match(answers, [{ kind: "members", view: { settled: false, membership: { members: { length: 4 } } } }]);
});

t.test("a step that any leader has already made is answered and not repeated", async (t) => {
  const grown = withLearner(THREE, { ...joining(4), address: { host: "127.0.0.1", port: 9 } });
  const { leader, answers, ask } = harness(grown);
  ask(ADD, { epoch: 1 });
  ask(ADD, { epoch: 2 });
  t.equal(leader.begun, undefined);
  t.match(answers, [{ kind: "members" }, { kind: "members" }]);
  const smaller = harness(without(THREE, n(3)));
  smaller.ask(REMOVE, { epoch: 1 });
  t.match(smaller.answers, [{ kind: "members" }]);
  smaller.ask(REMOVE, { epoch: 2 });
  t.match(smaller.answers[1], failed({ code: "bad_request" }));
});

t.test("a change based on a stale membership epoch is refused", async (t) => {
  const { leader, answers, ask } = harness(withLearner(THREE, joining(4)));
  ask(REMOVE, { epoch: 1 });
  t.equal(leader.begun, undefined);
  t.match(answers, [failed({ code: "condition_failed", outcome: "not_applied" })]);
});

t.test("only the leader lists and changes members", async (t) => {
  const { leader, answers, changes, ask, tick } = harness();
  leader.role = "follower";
  changes.tell(ORIGIN);
  ask(REMOVE);
  t.match(answers, [failed({ code: "not_leader" }), failed({ code: "not_leader", outcome: "not_applied" })]);
  leader.role = "leader";
  ask(REMOVE);
  leader.role = "follower";
  tick();
  t.match(answers[2], failed({ code: "not_leader", outcome: "unknown" }), "perhaps the next one finds it");
});

t.test("a leader transfers leadership before it is removed", async (t) => {
  const { leader, answers, ask, tick } = harness();
  leader.refusal = "removes-leader";
  ask({ kind: "remove", name: "n1" }, { dryRun: true });
  tick();
  t.equal(leader.handedOver, 0);
  ask({ kind: "remove", name: "n1" });
  tick();
  t.equal(leader.handedOver, 1);
  t.match(answers, [{ kind: "members" }, failed({ code: "not_leader", outcome: "not_applied" })]);
});

t.test("a change waits for a temporary obstacle, and is then refused with the reason", async (t) => {
  const reasons = [
    ["busy", "unavailable"],
    ["unsettled", "unavailable"],
    ["no-quorum", "unsafe"],
    ["behind", "unsafe"],
  ] as const;
  for (const [refusal, code] of reasons) {
    const { leader, answers, ask, tick } = harness();
    leader.refusal = refusal;
    ask(REMOVE);
    tick();
    t.same(answers, [], refusal);
    tick(5_000);
    t.match(answers, [failed({ code, outcome: "not_applied" })], refusal);
  }
  const { leader, answers, ask, tick } = harness();
  leader.refusal = "unsettled";
  ask(REMOVE);
  leader.refusal = undefined;
  tick();
  leader.choose(true);
  tick();
  t.match(answers, [{ kind: "members" }]);
});

t.test("a change in progress is awaited until the request times out", async (t) => {
  const { answers, ask, tick } = harness();
  ask(REMOVE);
  tick(9_000);
  t.same(answers, []);
  tick(2_000);
  t.match(answers, [failed({ code: "timeout", outcome: "unknown" })]);
});

t.test("the last voter is not removed, and every wait is bounded", async (t) => {
  const alone = harness(membershipOf(1));
  alone.ask({ kind: "remove", name: "n1" });
  t.match(alone.answers, [failed({ code: "unsafe" })]);
  const { answers, ask } = harness();
  for (let count = 0; count < 65; count++) ask(REMOVE);
  t.match(answers, [failed({ code: "overloaded" })]);
});

t.test("a waiting change does not start if its sender has lost permission", async (t) => {
  const { leader, answers, ask, tick, world } = harness();
  leader.refusal = "busy";
  ask(REMOVE);
  world.forbidden = failure("forbidden", "not_applied", "revoked");
  leader.refusal = undefined;
  tick();
  t.equal(leader.begun, undefined);
  t.match(answers, [failed({ code: "forbidden", outcome: "not_applied" })]);
});

t.test("a member stays while a group needs it for a live majority", async (t) => {
  const map = {
    ...EMPTY_MAP,
    groups: [{ id: 1 as GroupId, members: [1, 3, 5].map(n), isPinned: false, isRetired: false }],
  };
  const groups = { map, answering: [1, 2, 3, 4].map(n) };
  const { leader, answers, ask, tick } = harness(membershipOf(5), groups);
  ask(REMOVE);
  tick(2_000);
  t.match(answers, [failed({ code: "unsafe", outcome: "not_applied" })]);
  t.equal(leader.begun, undefined);
  groups.answering.push(n(5));
  ask(REMOVE);
  tick();
  t.match(leader.begun, { members: { length: 4 } });
});

t.test("while a needed voter is far behind, an added member is reported before it is settled", async (t) => {
  const { leader, answers, ask, tick } = harness();
  ask(ADD);
  leader.choose(false);
  tick();
  t.same(answers, []);
  tick(2000);
  t.match(answers[0], { kind: "members", view: { settled: false, membership: { epoch: 2 } } });
});

t.test("a learner whose key is about to end is not promoted", async (t) => {
  const { leader, answers, ask, world } = harness(withLearner(THREE, joining(4)));
  world.hasLastingKey = false;
  ask({ kind: "promote", name: "n4" });
  t.match(answers, [failed({ message: /n4 is not connected with its current key/ })]);
  t.equal(leader.begun, undefined);
});

t.test("a removal is not held up for long by a health check that does not end", async (t) => {
  const { leader, ask, tick, world } = harness(THREE, { map: EMPTY_MAP, answering: [n(1), n(2), n(3)] });
  world.isCheckStuck = true;
  ask(REMOVE);
  t.equal(leader.begun, undefined);
  tick(2000);
  t.match(leader.begun, { epoch: 2 });
});

t.test("a member is not removed while a shard group needs it beside a full disk", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(4);
  await ended(client.shards.spread("p/", 1));
  await awaitMoves(cluster);
  const [, full = 0, needed] = cluster.ledger.map.groups[0]?.members ?? [];
  const remove = (id = 0, dryRun = false) =>
    ended(changeMembers(client.operator, { step: { kind: "remove", name: `n${id}` }, dryRun }));
  await t.resolves(remove(needed, true));
  node(full).storage.fill(10e6);
  await cluster.runFor(3000);
  await t.rejects(remove(needed), {
    failure: { code: "unsafe" },
    message: /group 1: .* is out of disk space/,
  });
  await t.resolves(remove(full));
  await t.resolves(ended(client.put("p/1", "v")));
});

t.test("a member whose full disk stops all writes can be removed", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(4);
  await ended(client.operator.handOver("n1"));
  for (const id of [3, 4]) node(id).storage.fill(10e6);
  await cluster.runFor(3000);
  await t.rejects(ended(client.put("a", "1")), { name: "KvdError", failure: { code: "no_space" } });
  await ended(changeMembers(client.operator, { step: { kind: "remove", name: "n4" }, dryRun: false }));
  await t.resolves(ended(client.put("a", "1")));
});

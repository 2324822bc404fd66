import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { namesNoDisks, withDisks } from "../../../../src/core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { isStep, withLearner } from "../../../../src/core/paxos/membership/membership-step.ts";
import {
  Bench,
  b,
  batch,
  beforeBootstrap,
  entryFor,
  entryOf,
  joining,
  membershipOf,
  n,
  SeededRandom,
  s,
} from "../../../framework/fixtures/paxos.ts";
import { Cluster, type Node } from "../cluster.ts";
import { promise } from "../leader-bench.ts";

const NEW = beforeBootstrap(membershipOf(3));
const diskOf = (node: number) => new Uint8Array(16).fill(node);
const NAMED = withDisks(NEW, diskOf) as Membership;

function group(count = 3, seed = 1): Cluster {
  const random = new SeededRandom(seed);
  return new Cluster({
    membership: beforeBootstrap(membershipOf(count)),
    random,
    delayMs: () => 1 + random.below(3),
    diskMs: () => 1 + random.below(5),
  });
}

const hasBootstrapped = ({ image }: Node): boolean => image.membership.membership.epoch === 2;

t.test("the entry that bootstraps a cluster names every disk, and changes nothing else", async (t) => {
  const bootstraps = (membership: Membership) => isStep(NEW, { replaces: 1, membership });
  t.equal(bootstraps(NAMED), true);
  t.equal(
    withDisks(NEW, (node) => (node === 3 ? undefined : diskOf(node))),
    undefined,
  );
  const [first, ...others] = NAMED.members as [Membership["members"][0]];
  t.equal(bootstraps({ ...NAMED, members: [{ ...first, incarnation: EMPTY_BYTES }, ...others] }), false);
  t.equal(bootstraps({ ...NAMED, members: [{ ...first, name: "other" }, ...others] }), false);
  t.equal(bootstraps({ ...NAMED, members: others }), false);
  t.equal(bootstraps({ ...NAMED, nextNodeId: 9 }), false);
  t.equal(isStep(NAMED, { replaces: 2, membership: { ...NAMED, epoch: 3 } }), false, "once");
  t.equal(namesNoDisks(NAMED), false);
});

t.test("a new group of which a member is missing has no leader, and then bootstraps itself", async (t) => {
  const cluster = group();
  for (const id of [1, 2]) cluster.node(id).start();
  cluster.run(5000);
  t.equal(cluster.acknowledged, 1);
  t.notOk(cluster.notices.some(({ notice }) => notice.kind === "became-leader"));
  cluster.node(3).start();
  t.equal(
    cluster.runUntil(() => cluster.leader !== undefined, 5000),
    true,
  );
  t.same(
    cluster.oracle.membershipAt(2).members.map(({ incarnation }) => incarnation[0]),
    [1, 2, 3],
  );
  const leader = cluster.leader as Node;
  cluster.nodes.find((node) => node !== leader)?.crash();
  cluster.run(1000);
  t.equal(cluster.leader?.propose(batch("x").bytes), true, "from then on a majority is enough");
});

t.test("a group that has served survives the loss of any initial member, at any time", async (t) => {
  const failures: number[] = [];
  for (let seed = 1; seed <= 150; seed++) {
    const cluster = group(3, seed);
    const random = new SeededRandom(seed);
    for (const node of cluster.nodes) node.start();
    cluster.runUntil(() => cluster.leader !== undefined, 5000);
    for (const node of cluster.nodes) if (random.below(2) === 0) node.crash();
    cluster.nodes[random.below(3)]?.retire();
    for (const node of cluster.nodes) if (node.replica === undefined) node.start();
    if (!cluster.runUntil(() => cluster.leader?.propose(batch("x").bytes) === true, 8000))
      failures.push(seed);
  }
  t.same(failures, []);
});

t.test("a value above the bootstrap entry proves that the entry was chosen", async (t) => {
  const bootstrap = entryOf(1, b(1, 2), entryFor(NAMED));
  const above = entryOf(2, b(2, 3), batch("x"));
  const recovered = {
    membership: { since: s(1), membership: NEW },
    promised: above.ballot,
    acceptedMax: above.ballot,
  };
  const unsure = new Bench({ recovered: { ...recovered, accepted: [bootstrap], end: s(2) } });
  unsure.run(10);
  t.equal(unsure.replica.isFounded, false);
  const sure = new Bench({ recovered: { ...recovered, accepted: [bootstrap, above], end: s(3) } });
  const effects = sure.run(10);
  t.match(effects[0]?.writes, [
    { kind: "membership", since: 2 },
    { kind: "learned", watermark: 2 },
  ]);
  t.equal(sure.replica.isFounded, true, "and needs a majority only");
});

t.test("crashes at any point still lead to a single bootstrap", async (t) => {
  const failures: number[] = [];
  for (let seed = 1; seed <= 100; seed++) {
    const cluster = group([3, 5, 2, 1][seed % 4], seed);
    const random = new SeededRandom(seed);
    for (const endMs = cluster.nowMs + 2500; cluster.nowMs < endMs; cluster.step()) {
      for (const node of cluster.nodes) {
        if (node.replica === undefined) random.below(100) === 0 && node.start();
        else if (random.below(600) === 0) node.crash();
      }
    }
    for (const node of cluster.nodes) if (node.replica === undefined) node.start();
    if (!cluster.runUntil(() => cluster.leader !== undefined && cluster.nodes.every(hasBootstrapped), 10_000))
      failures.push(seed);
  }
  t.same(failures, []);
});

t.test("two empty nodes of three do not bootstrap a new cluster while the third is down", async (t) => {
  const cluster = group();
  const third = cluster.node(3);
  for (const id of [1, 2]) cluster.node(id).start();
  cluster.run(20_000);
  t.equal(cluster.leader, undefined);
  t.equal(third.image.learned, 1);
});

t.test("a log from an older version continues unchanged with a majority", async (t) => {
  const membership = { since: s(1), membership: NEW };
  const old = new Bench({ recovered: { membership, learned: s(2), end: s(2) } });
  t.equal(old.replica.isFounded, true);
  old.lead([2]);
  t.equal(old.replica.view(old.nowMs).role, "candidate", "n2 is enough");

  const held = { ballot: b(1, 2), promised: b(1, 2) };
  const accepted = [entryOf(1, held.ballot, batch("old")), entryOf(2, held.ballot, batch("older"))];
  const begun = new Bench({
    recovered: { membership, accepted, end: s(3), promised: held.promised, acceptedMax: held.ballot },
  });
  t.equal(begun.replica.isFounded, false, "nobody knows that it is chosen");
  const ballot = begun.lead([2, 3]);
  begun.receive(2, promise(ballot, 1));
  const led = begun.receive(3, promise(ballot, 1));
  t.same(
    led.messages.flatMap(({ message }) => (message.kind === "accept" ? [message.slot] : [])),
    [1],
    "nothing above it before it is chosen",
  );
  t.equal(begun.replica.changeRefusal(NAMED), "not-serving");
});

t.test("before a group is bootstrapped nothing else about it can be changed", async (t) => {
  const alone = beforeBootstrap(membershipOf(1));
  const bench = new Bench({ count: 1, recovered: { membership: { since: s(1), membership: alone } } });
  for (let beats = 0; beats < 20; beats++) {
    for (const { writeSequence } of bench.run(50)) if (writeSequence > 0) bench.durable(writeSequence);
  }
  t.equal(bench.replica.changeRefusal(withLearner(alone, joining(2))), "not-serving");
  t.equal(bench.replica.changeRefusal(withDisks(alone, () => diskOf(n(1))) as Membership), undefined);
});

import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { withDisks } from "../../../../src/core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { Bootstrapper } from "../../../../src/node/runtime/members/bootstrapper.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { beforeBootstrap, entryFor, membershipOf } from "../../../framework/fixtures/paxos.ts";
import { FakeLeader } from "../requests/fake-leader.ts";

const GENESIS = beforeBootstrap(membershipOf(3));
const diskOf = (node: number) => new Uint8Array(16).fill(node);
const NAMED = withDisks(GENESIS, diskOf) as Membership;

/** n1 of three, which has met `met`. */
function world(met: readonly number[], joined?: Membership) {
  const linked = new Set(met);
  const leader = new FakeLeader(GENESIS);
  leader.isBootstrapped = false;
  const { roster } = leader;
  const retired: string[] = [];
  const logged: unknown[] = [];
  const alarms = new Alarms("n1", () => undefined);
  const identity = {
    clusterId: EMPTY_BYTES,
    node: nodeId(1),
    incarnation: diskOf(1),
    startCount: 1,
    genesis: GENESIS,
  };
  const bootstrapper = new Bootstrapper(
    fakeContext({
      identity: joined === undefined ? identity : { ...identity, joined },
      clock: { nowMs: () => leader.nowMs, wallMs: () => 0 },
      roster,
      alarms,
      log: (...line) => void logged.push(line),
      retire: (_why, reason) => {
        retired.push(reason);
        throw new Error("ended");
      },
    }),
    leader,
    {
      linkTo: (node) => (linked.has(node) ? (node as number as LinkId) : undefined),
    },
    {
      incarnationOf: (node) => (node === 1 || met.includes(node) ? diskOf(node) : undefined),
    },
  );
  return { leader, linked, bootstrapper, roster, alarms, logged, retired };
}

t.test("the leader proposes the disks of all members once it has met them", async (t) => {
  const { leader, bootstrapper } = world([2, 3]);
  leader.role = "follower";
  t.equal(bootstrapper.tick(), undefined);
  leader.role = "leader";
  t.same(bootstrapper.tick(), NAMED);
  leader.refusal = "busy";
  t.equal(bootstrapper.tick(), undefined);
  leader.isBootstrapped = true;
  t.equal(bootstrapper.tick(), undefined);
  t.equal(bootstrapper.reason, undefined);
});

t.test("a waiting node names the missing member once, without a warning", async (t) => {
  const { leader, linked, bootstrapper, alarms, logged } = world([2]);
  bootstrapper.tick();
  t.same(logged, [], "the others may be about to start");
  leader.nowMs = 10_000;
  bootstrapper.tick();
  t.match(logged, [
    ["info", "waiting_for_founders", { missing: "n3", advice: /never run kvd init on them/ }],
  ]);
  t.same(alarms.texts, []);
  t.match(bootstrapper.reason, /not bootstrapped yet: .* n3 did not answer/);
  t.equal(bootstrapper.tick(), undefined);
  linked.add(3);
  bootstrapper.tick();
  t.equal(logged.length, 1);
  t.match(bootstrapper.reason, /about to finish bootstrapping/);
});

t.test("nothing is accepted that names another disk than this node has met", async (t) => {
  const { bootstrapper, alarms } = world([2]);
  t.equal(bootstrapper.allows(entryFor(NAMED)), true, "n3 was never met");
  t.equal(
    bootstrapper.allows(entryFor(withDisks(GENESIS, (id) => diskOf(id === 2 ? 9 : id)) as Membership)),
    false,
  );
  t.match(alarms.texts, [/a different disk for n2/]);
  t.equal(
    bootstrapper.allows(entryFor(withDisks(GENESIS, (id) => diskOf(id === 1 ? 9 : id)) as Membership)),
    false,
  );
});

t.test("a node whose former disk bootstrapped the cluster ends", async (t) => {
  const { leader, bootstrapper, roster, retired } = world([2, 3]);
  roster.update(withDisks(GENESIS, (id) => diskOf(id === 1 ? 9 : id)) as Membership, true);
  leader.isBootstrapped = true;
  t.throws(() => bootstrapper.tick(), /ended/);
  t.match(retired, [/a different disk for n1/]);
});

t.test("a node that joins waits for no initial member", async (t) => {
  const { leader, bootstrapper, alarms } = world([], NAMED);
  leader.nowMs = 10_000;
  bootstrapper.tick();
  t.same([bootstrapper.tick(), alarms.texts, bootstrapper.reason], [undefined, [], undefined]);
});

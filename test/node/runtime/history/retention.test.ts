import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { HOLD_MS } from "../../../../src/core/kv/backup-holds.ts";
import {
  discardable,
  type Needs,
  needsOf,
  type Reason,
} from "../../../../src/node/runtime/history/retention.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const NONE = Number.POSITIVE_INFINITY;
const FREE: Needs = { undo: 50, etcd: NONE, backups: NONE, move: NONE, floor: 70, excess: 0, deferred: 0 };
const request = (isForced: boolean): Reason => ({ kind: "request", revision: 90, isForced });

t.test("each reason reaches as far as the needs allow", async (t) => {
  const kinds = ["timer", "short-space", "no-space", "last-resort"] as const;
  const reasons = [...kinds.map((kind) => ({ kind })), request(false), request(true)];
  const table: readonly [Partial<Needs>, number[]][] = [
    [{}, [50, 69, 70, 70, 90, 90]],
    [{ etcd: 9, floor: 10 }, [9, 50, 50, 50, 90, 90]],
    [{ backups: 20 }, [20, 20, 20, 70, 20, 90]],
    [{ backups: 20, excess: 30 }, [30, 20, 20, 70, 20, 90]],
    [{ backups: 75, deferred: 80 }, [75, 75, 75, 80, 75, 90]],
    [{ move: 5, excess: 30 }, [5, 5, 5, 5, 5, 5]],
  ];
  for (const [needs, revisions] of table)
    t.same(
      reasons.map((reason) => discardable(reason, { ...FREE, ...needs })),
      revisions,
      JSON.stringify(needs),
    );
});

/** A lone node at revision 9, with a backup that has saved revision 3. */
async function heldAtThree() {
  const world = virtualCluster(1);
  const { client, ended, leader } = world;
  for (let count = 0; count < 9; count++) await ended(client.put("key", `${count}`));
  await ended(client.operator.holdHistory({ backup: 1, needsFrom: 4 }));
  const { context } = present(leader().groups[0], "the leader runs");
  const overrides: unknown[] = [];
  const log: typeof context.log = (_, event, fields) =>
    void (event === "backup_overridden" && overrides.push(fields));
  Object.assign(context, { log });
  return { ...world, context, overrides };
}

t.test("the needs follow from the settings, the etcd listeners and the time", async (t) => {
  const { client, ended, context } = await heldAtThree();
  await ended(client.raiseFloor(6));
  t.has(needsOf(context), { etcd: NONE, backups: 3 });
  context.disks.etcdUrlOf = () => "http://127.0.0.1:2379";
  t.has(needsOf(context), { etcd: 5 });
  const options = { ...context.options, history: { ageMs: 1, revisions: 2, compactsForEtcd: true } };
  t.has(needsOf({ ...context, options }), { etcd: NONE, excess: 7 });
  const time = { ...context.time, timeMs: context.time.timeMs + HOLD_MS };
  t.has(needsOf({ ...context, time }), { backups: NONE }, "a dead backup holds nothing");
});

t.test("a request waits for the backup, and its repeat gets the first answer", async (t) => {
  const { cluster, client, ended, context, overrides } = await heldAtThree();
  const identity = { client: new Uint8Array(16).fill(7), sequence: 1, repeatableMs: 60_000 };
  t.has(await ended(client.compact(8, { identity })), { compacted: 3 });
  await ended(client.operator.holdHistory({ backup: 1, needsFrom: 10 }));
  t.has(await ended(client.compact(8, { identity })), { compacted: 3, repeated: true });
  await cluster.runFor(7000);
  t.same([context.state.machine.compacted, overrides], [8, []]);
});

t.test("force overrides a backup, and says so", async (t) => {
  const { client, ended, overrides } = await heldAtThree();
  t.has(await ended(client.compact(8, { force: true })), { compacted: 8 });
  t.match(overrides, [{ from_revision: 4, to_revision: 8, because: /forced/ }]);
});

t.test("age does not override a backup, but the bound on revisions does, and says so", async (t) => {
  const { cluster, client, ended, context, overrides } = await heldAtThree();
  await cluster.runFor(30_000);
  t.same([context.state.machine.compacted, overrides], [3, []]);
  await ended(client.advanceRevision(context.options.history.revisions + 5));
  await cluster.runFor(7000);
  t.match(overrides, [{ from_revision: 4, to_revision: 5, because: /history.revisions/ }]);
});

import t from "tap";
import { type GroupId, nodeId } from "../../../../src/core/base/ids.ts";
import { encodeShape } from "../../../../src/core/base/shape.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { MAP_CHANGES } from "../../../../src/core/kv/shards/map-change.ts";
import { SCOPE, shardBit, shardOf } from "../../../../src/core/kv/shards/shard.ts";
import { Asker } from "../../../framework/fixtures/test-bench.ts";
import { put, text } from "../../../framework/fixtures/test-state.ts";

t.test("a key is never both leased and sharded, whichever comes first", async (t) => {
  const asker = new Asker();
  const [key, lifetime] = [text("p/a"), { kind: "lease", leaseId: 7 } as const];
  const putLeased = () => asker.ask({ kind: "put", key, value: key, previous: false, lifetime });
  const changes = encodeShape(MAP_CHANGES, [
    { kind: "add-group", members: [nodeId(1)], isPinned: false },
    { kind: "assign", prefix: text("p/"), targets: ALL_HOME.map(() => 1 as GroupId) },
  ]);
  const shard = () => asker.ask({ kind: "change-map", epoch: EMPTY_MAP.epoch, changes });
  asker.ask({ kind: "lease-grant", leaseId: 7, ttlMs: 10_000 });
  putLeased();
  t.match(shard(), { failure: { message: /belong to leases or locks/ } });
  asker.ask({ kind: "delete", key, previous: false });
  t.equal(shard().kind, "result");
  t.match(putLeased(), { failure: { code: "cross_shard", message: /leases and locks stay in home/ } });
  t.same(asker.content(), {});
});

t.test("a delete of shards takes only their keys up to its limit, and none if it is malformed", async (t) => {
  const asker = new Asker();
  for (const key of ["p/{a}1", "p/{a}2", "p/{b}"]) asker.ask(put(key, "v"));
  const prefix = text("p/");
  const remove = (scope: Uint8Array) =>
    asker.ask({ kind: "delete-shards", start: prefix, end: text("p0"), limit: 1, scope });
  t.match(remove(Uint8Array.of(255)), { failure: { message: /the shards are malformed/ } });
  const scope = encodeShape(SCOPE, { prefix, shards: shardBit(shardOf(text("p/{a}1"), prefix)) });
  for (const count of [1, 1, 0]) t.match(remove(scope), { result: { count } });
  t.same(asker.content(), { "p/{b}": "v" });
});

import t from "tap";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { keyAccess } from "../../../../src/core/kv/access/key-access.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import { ALL_SHARDS } from "../../../../src/core/kv/shards/shard.ts";
import { LINEARIZABLE } from "../../../../src/core/wire/request-messages.ts";
import { invalidReadReason } from "../../../../src/node/runtime/reads/read-answer.ts";
import { readRefusal, watchEnd } from "../../../../src/node/runtime/reads/shard-reads.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const prefix = text("u/");
const RANGE = {
  kind: "range",
  id: 1,
  timeoutMs: 1,
  limit: 1,
  bytesMax: 1,
  keysOnly: false,
  consistency: LINEARIZABLE,
} as const;

t.test("a scope cannot hide that a range spans several tags", async (t) => {
  const ownedShards = new OwnedShards(ROOT_GROUP, undefined);
  ownedShards.setMap({
    ...EMPTY_MAP,
    prefixes: [{ prefix: text("u/{1}/"), owners: ALL_HOME, targets: ALL_HOME }],
  });
  const scope = { prefix, shards: ALL_SHARDS };
  t.equal(invalidReadReason({ ...RANGE, start: text("a"), end: text("v"), scope })?.code, "bad_request");
  const oneTag = { ...RANGE, start: text("u/{1}"), end: text("u/{1~"), scope };
  t.equal(invalidReadReason(oneTag), undefined);
  t.equal(readRefusal(ownedShards, oneTag)?.code, "moved");
  t.equal(readRefusal(ownedShards, { ...oneTag, revision: 1 })?.code, "cross_shard");
});

t.test("a watch reads a shard's earlier stay up to its release, with the previous records", async (t) => {
  const ownedShards = new OwnedShards(1 as GroupId, undefined);
  for (const revision of [10, 20, 30])
    ownedShards.transfer({ prefix, shards: ALL_SHARDS, isArrival: revision !== 20, revision, skipped: 0 }, 0);
  const key = text("u/1");
  const endFrom = (from: number) => {
    const end = watchEnd(ownedShards, {
      ...RANGE,
      ...keyAccess("read", key),
      kind: "watch",
      from,
      skip: 0,
      previous: true,
      waitMs: 0,
    });
    return typeof end === "number" ? end : end.code;
  };
  t.strictSame([9, 11, 19, 20, 29, 31].map(endFrom), [
    "moved",
    20,
    20,
    "moved",
    "moved",
    Number.POSITIVE_INFINITY,
  ]);
  t.equal(ownedShards.isBeforeArrival(key, 12, 13), false);
  t.equal(ownedShards.isBeforeArrival(key, 25, 31), true);
});

t.test(
  "a watch may finish a revision over a whole sharded prefix only if the root group held all of it",
  async (t) => {
    const ownedShards = new OwnedShards(0 as GroupId, undefined);
    ownedShards.transfer({ prefix, shards: ALL_SHARDS, isArrival: true, revision: 0, skipped: 0 }, 0);
    for (const [revision, shards] of [
      [10, 1n],
      [20, 2n],
    ] as const)
      ownedShards.transfer({ prefix, shards, isArrival: false, revision, skipped: 0 }, 0);
    const endOf = (from: number, skip: number) => {
      const end = watchEnd(ownedShards, {
        ...RANGE,
        start: text(""),
        end: undefined,
        kind: "watch",
        from,
        skip,
        previous: false,
        waitMs: 0,
      });
      return typeof end === "number" ? end : end.code;
    };
    t.equal(endOf(9, 1), 10);
    t.strictSame(
      [endOf(9, 0), endOf(10, 1), endOf(11, 1), endOf(21, 1)],
      ["moved", "moved", "moved", "moved"],
    );
  },
);

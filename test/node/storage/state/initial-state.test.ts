import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import { ALL_SHARDS, shardBit } from "../../../../src/core/kv/shards/shard.ts";
import { FRESH_META } from "../../../../src/core/kv/state.ts";
import { restoredState } from "../../../../src/node/storage/state/initial-state.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { bytesOf, IDENTITY } from "../../../framework/storage/storage-fixture.ts";

const prefix = bytesOf("u/");

function restore({ encoded }: OwnedShards) {
  const machine = { ...FRESH_META, sharding: present(encoded, "it has taken part in sharding") };
  return restoredState(
    { manifest: { ...manifestAt(9), machine }, async *rows() {} },
    IDENTITY.genesis,
    new SystemCrypto(),
  );
}

t.test("a snapshot of one group bootstraps a cluster only if that group has every key", async (t) => {
  const home = new OwnedShards(ROOT_GROUP, undefined);
  home.setMap({ ...EMPTY_MAP, epoch: 1, prefixes: [{ prefix, owners: ALL_HOME, targets: ALL_HOME }] });
  t.equal(restore(home).mark.machine.sharding, undefined);

  home.transfer({ prefix, shards: shardBit(7), isArrival: false, revision: 5, skipped: 0 }, 0);
  const other = new OwnedShards(1 as GroupId, undefined);
  other.transfer({ prefix, shards: ALL_SHARDS, isArrival: true, revision: 5, skipped: 0 }, 0);
  for (const group of [home, other]) t.throws(() => restore(group), /only one group .* keys are missing/);
});

import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { reassigned } from "../../../../src/core/kv/shards/map-change.ts";
import { type MovePart, OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import { firstCursor } from "../../../../src/core/kv/shards/page.ts";
import { shardBit, shardOf } from "../../../../src/core/kv/shards/shard.ts";
import { ShardCover } from "../../../../src/tools/backup/snapshot/shard-cover.ts";

const prefix = textBytes("users/");
const KEY = textBytes("users/42");
const shards = shardBit(shardOf(KEY, prefix));

/** A group's owned shards at one point in time. */
interface GroupState {
  readonly ownedShards: OwnedShards;
  readonly time: number;
  /** The value of KEY that is whole in this state. Each owner raises it by one. */
  readonly value: number | undefined;
  /** The last value that any owner has acknowledged. */
  readonly acknowledged: number;
}

/** The states of three groups, after each step of the moves that take one shard along `route`. */
function journey(route: readonly number[]): readonly (readonly GroupState[])[] {
  const groups = [0, 1, 2].map((id) => new OwnedShards(id as GroupId, undefined));
  const states = groups.map((): GroupState[] => []);
  const values = new Map([[ROOT_GROUP, 0]]);
  const setOwner = (owner: GroupId): void => {
    const owners = reassigned(ALL_HOME, shards, owner);
    groups[0]?.setMap({ ...EMPTY_MAP, epoch: 1, prefixes: [{ prefix, owners, targets: owners }] });
  };
  const step = (id: GroupId, part: MovePart): void => {
    const isArrival = part.kind === "adopted";
    groups[id]?.setPart(part);
    if (isArrival || part.kind === "released")
      groups[id]?.transfer({ prefix, shards, isArrival, revision: 1, skipped: 0 }, 0);
    if (isArrival) values.set(id, part.move.epoch);
    if (part.kind === "forgotten") values.delete(id);
    for (const { group, encoded } of groups) {
      const own = present(states[group], "a group");
      own.push({
        ownedShards: new OwnedShards(group, encoded),
        time: own.length,
        value: values.get(group),
        acknowledged: Math.max(...values.values()),
      });
    }
  };
  setOwner(ROOT_GROUP);
  for (let epoch = 1; epoch < route.length; epoch++) {
    const move = { prefix, shards, epoch, from: route[epoch - 1] as GroupId, to: route[epoch] as GroupId };
    step(move.to, { kind: "copying", move, cursor: firstCursor(prefix), newest: 0 });
    step(move.from, { kind: "offered", move, pinned: 0 });
    step(move.from, { kind: "released", move, pinned: 0, releasedAt: 1 });
    step(move.to, { kind: "adopted", move, releasedAt: 1, adoptedAt: 2 });
    setOwner(move.to);
    step(move.from, { kind: "forgotten", move });
  }
  return states;
}

const [HOMES = [], ONES = [], TWOS = []] = journey([0, 1, 2, 1, 0]);
/** Every choice of states, also with a group missing. */
const MIXES = HOMES.flatMap((home) => [
  ...[...ONES, ...TWOS].map((other) => [home, other]),
  ...ONES.flatMap((one) => TWOS.map((two) => [home, one, two])),
]);

function taken(mix: readonly GroupState[], purpose: "backup" | "salvage") {
  const [home, ...others] = mix.map(({ ownedShards }) => ownedShards);
  const cover = new ShardCover(present(home, "home"), others, purpose);
  const sources = mix.filter(({ ownedShards }) => cover.filterOf(ownedShards)(KEY));
  return { cover, value: sources[0]?.value ?? -1, isOnceOrNamed: sources.length + cover.gaps.length === 1 };
}

const timesOf = (mixes: typeof MIXES) => mixes.slice(0, 3).map((mix) => mix.map(({ time }) => time));

t.test("a backup takes a key once, and no older than its earliest snapshot, or names the gap", async (t) => {
  const wrong = MIXES.filter((mix) => {
    const { cover, value, isOnceOrNamed } = taken(mix, "backup");
    return (
      !isOnceOrNamed || (cover.gaps.length === 0 && value < Math.min(...mix.map((one) => one.acknowledged)))
    );
  });
  t.same(timesOf(wrong), []);
});

t.test("snapshots of one point in time have no gap, at any step of a move", async (t) => {
  const together = MIXES.filter((mix) => mix.length === 3 && mix.every(({ time }) => time === mix[0]?.time));
  t.equal(together.length, 20);
  t.same(timesOf(together.filter((mix) => taken(mix, "backup").cover.gaps.length > 0)), []);
});

t.test("a salvage takes the newest whole copy, and names the gap only when there is none", async (t) => {
  const wrong = MIXES.filter((mix) => {
    const { value, isOnceOrNamed } = taken(mix, "salvage");
    return !isOnceOrNamed || value !== Math.max(...mix.map((one) => one.value ?? -1));
  });
  t.same(timesOf(wrong), []);
});

t.test("a salvage says when a former owner stands in for a lost one", async (t) => {
  const { cover } = taken(
    [present(HOMES[9], "after the move to 2"), present(ONES[4], "before it")],
    "salvage",
  );
  t.same(cover.standIns, [{ prefix, shards, owner: 2, source: 1 }]);
});

t.test(
  "a source group that has reclaimed a shard counts, not the lost group that had adopted it",
  async (t) => {
    const home = new OwnedShards(ROOT_GROUP, HOMES[2]?.ownedShards.encoded);
    const lost = present(ONES[3], "the point in time of the adoption").ownedShards;
    home.undoRelease();
    home.setPart({ kind: "forgotten", move: present(home.part, "the release").move });
    const cover = new ShardCover(home, [lost], "salvage");
    t.same([lost.serves(KEY), cover.filterOf(lost)(KEY), cover.filterOf(home)(KEY)], [true, false, true]);
  },
);

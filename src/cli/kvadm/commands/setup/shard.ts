import { present } from "../../../../core/base/assert.ts";
import type { GroupId } from "../../../../core/base/ids.ts";
import { GROUPS_MAX } from "../../../../core/base/limits.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import {
  chosenSize,
  groupOf,
  isInUse,
  misplacedCount,
  type ShardedPrefix,
  type ShardMap,
  shardsByGroup,
} from "../../../../core/kv/shards/map.ts";
import { type MapChange, reassigned } from "../../../../core/kv/shards/map-change.ts";
import { GROUP_SIZE, spreadPlan, targetGroups } from "../../../../core/kv/shards/plans.ts";
import { entryFor, hasPrefix, type ShardSet, shardBit, shardOf } from "../../../../core/kv/shards/shard.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { jsonBytes, showKey } from "../../../../system/text/key-text.ts";
import { knownGroup, parseGroup, parseShards, showShards } from "../../../../system/text/shard-text.ts";
import { columnsOf } from "../../../../system/text/table.ts";
import { groupCell, groupPoll, isSharded } from "../../../../tools/monitor/group-poll.ts";
import { groupRates, groupTable, jsonGroups } from "../../../../tools/monitor/group-table.ts";
import { pollAgain, pollMembers } from "../../../../tools/monitor/poll.ts";
import { cancelMoves, type Layout } from "../../../../tools/shards/repairs.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { differs, ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../../shared/syntax/key-options.ts";
import { EDIT_OPTIONS, editMap, REPAIR_OPTIONS, SIZE_OPTION, withGroupSize } from "../../shards/map-edit.ts";
import { jsonMove, moveProgress } from "../../shards/moves.ts";

/** The request sampling interval of `ls`. */
const SAMPLE_MS = 500;
const PREFIX = { prefix: { type: "string", describe: "the prefix, such as users/" } } as const;
const OPTIONS = { ...EDIT_OPTIONS, ...KEY_OPTIONS };

/** `kvadm shard`. Its subcommands only declare where shards belong; the cluster moves them. */
export const shardCommand: Command = {
  usage: "shard",
  describe: "manage sharded prefixes",
  commands: [
    {
      usage: "create <prefix>",
      data: ["prefix"],
      describe: "shard a prefix across groups",
      details: "Sharded keys do not support leases or cross-tag transactions.",
      positionals: PREFIX,
      options: {
        groups: { type: "string", describe: "the number of groups" },
        ...SIZE_OPTION,
        ...OPTIONS,
        ...ifMissingOption("the prefix is already sharded this way"),
      },
      examples: [
        ["$0 shard create users/ --groups 4", "the keys stay available while they move"],
        ["$0 shard create users/ --groups 4 --dry-run", "preview the groups and their members"],
      ],
      run: create,
    },
    {
      usage: "ls",
      describe: "list sharded prefixes and groups",
      details: "Shows each group's leader, size and load, and any shard move in progress.",
      examples: [["$0 shard ls -o json", "include each group's shards"]],
      run: list,
    },
    {
      usage: "move <prefix> <group>",
      data: ["prefix"],
      describe: "move some shards to a group",
      positionals: {
        ...PREFIX,
        group: { type: "string", describe: "the target group; home is the root group" },
      },
      options: {
        shards: { type: "string", describe: "these shards, such as 0-99,512" },
        key: { type: "string", describe: "move the shard that contains this key" },
        from: { type: "string", describe: "move all shards from this group" },
        ...OPTIONS,
      },
      examples: [
        ["$0 shard move users/ 2 --shards 0-99", "a hundred of the 1,024 shards"],
        ["$0 shard move users/ 2 --key users/42/name", "move the shard that contains a hot key"],
      ],
      run: move,
    },
    {
      usage: "rebalance <prefix>",
      data: ["prefix"],
      describe: "rebalance a sharded prefix",
      details: "Distributes the shards evenly, moving as few as possible.",
      positionals: PREFIX,
      options: {
        groups: { type: "string", describe: "the number of groups [its current groups and all empty ones]" },
        size: { ...SIZE_OPTION.size, describe: "the size of each new group [same as its current groups]" },
        ...OPTIONS,
      },
      examples: [
        ["$0 shard rebalance users/ --groups 6", "adds or removes groups"],
        ["$0 shard rebalance users/ --no-wait", "rebalance in the background after kvadm group add"],
      ],
      run: rebalance,
    },
    {
      usage: "merge <prefix>",
      data: ["prefix"],
      describe: "merge a prefix back into the root group",
      details: "Groups that become empty are removed.",
      positionals: PREFIX,
      options: OPTIONS,
      examples: [["$0 shard merge users/", "stop sharding the prefix"]],
      run: (run) =>
        editMap(run, (layout) => spread(run, layout, { ...shardedOf(run, layout.map), groups: 0 })),
    },
    {
      usage: "cancel",
      describe: "cancel active and pending shard moves",
      details:
        "Shards stay where they are, and no keys are lost. kvd moves none by itself until the members change or you assign shards again. " +
        "Until you run kvadm upgrade finish, it may plan the same move again.",
      options: REPAIR_OPTIONS,
      examples: [
        ["$0 shard cancel --dry-run", "show the moves that would be canceled"],
        ["$0 shard cancel --yes", "also works while the target group has no quorum"],
      ],
      run: (run) => editMap(run, cancelMoves),
    },
  ],
};

function create(run: Run): Promise<Result> {
  const prefix = prefixOf(run);
  const groups = run.args.integer("groups", 1, GROUPS_MAX);
  if (groups === undefined) throw usageError("the number of groups is missing: specify --groups N");
  return editMap(run, (layout) => {
    const ids = targetGroups(entryFor(layout.map.prefixes, prefix) ?? { targets: [] });
    const count = ids.length;
    if (count === 0) return spread(run, layout, { prefix, groups });
    const [ifMissing, size] = [run.args.flag("if-missing"), run.args.integer("size", 3, 5)];
    if (ifMissing && size !== undefined && ids.some((id) => sizeOf(layout.map, id) !== size))
      throw differs(
        `${showKey(prefix)} has groups of a different size; change them with kvadm group members`,
      );
    // The map already has this change, so repeating the command only waits for the moves.
    if (count === groups) return [];
    throw (ifMissing ? differs : usageError)(
      `${showKey(prefix)} is already sharded; change its ${count} groups with kvadm shard rebalance`,
    );
  });
}

function rebalance(run: Run): Promise<Result> {
  const named = run.args.integer("groups", 1, GROUPS_MAX);
  return editMap(run, (layout) => {
    const { map } = layout;
    const sharded = shardedOf(run, map);
    const sizes = targetGroups(sharded).map((id) => sizeOf(map, id));
    const empty = map.groups.filter(({ id, isRetired }) => !isRetired && !isInUse(map, id));
    const groups = named ?? sizes.length + empty.length;
    return spread(run, layout, { ...sharded, groups }, Math.max(GROUP_SIZE, ...sizes));
  });
}

function sizeOf(map: ShardMap, id: GroupId): number {
  return chosenSize(present(groupOf(map, id), "a target group is in the map"));
}

function spread(
  run: Run,
  layout: Layout,
  { prefix, groups }: { readonly prefix: Uint8Array; readonly groups: number },
  usualSize?: number,
): readonly MapChange[] {
  const { map } = layout;
  return withGroupSize(
    run,
    layout,
    (size, nodes) => spreadPlan(map, { prefix, groups, nodes, size }),
    usualSize,
  );
}

function move(run: Run): Promise<Result> {
  const to = parseGroup(run.args.text("group"));
  if (["shards", "key", "from"].filter((name) => run.args.has(name)).length !== 1)
    throw usageError("select the shards with exactly one of --shards, --key and --from");
  return editMap(run, ({ map }) => {
    const sharded = shardedOf(run, map);
    const targets = reassigned(sharded.targets, namedShards(run, map, sharded), knownGroup(map, to));
    return [{ kind: "assign", prefix: sharded.prefix, targets }];
  });
}

function namedShards({ args }: Run, map: ShardMap, { prefix, targets }: ShardedPrefix): ShardSet {
  if (args.has("shards")) return parseShards(args.text("shards"), "--shards");
  if (args.has("from"))
    return shardsByGroup(targets).get(knownGroup(map, parseGroup(args.text("from")))) ?? 0n;
  const key = keyBoundOf(args, args.text("key"));
  if (hasPrefix(key, prefix)) return shardBit(shardOf(key, prefix));
  throw usageError(`--key: ${showKey(key)} does not begin with ${showKey(prefix)}`);
}

function prefixOf({ args }: Run): Uint8Array {
  return keyBoundOf(args, args.text("prefix"));
}

function shardedOf(run: Run, { prefixes }: ShardMap): ShardedPrefix {
  const prefix = prefixOf(run);
  const sharded = entryFor(prefixes, prefix);
  if (sharded !== undefined) return sharded;
  throw usageError(`${showKey(prefix)} is not sharded: list sharded prefixes with kvadm shard ls`);
}

function list(run: Run): Promise<Result> {
  return withClient(run, async (client) => {
    const startMs = performance.now();
    const before = await pollMembers(client, timeoutOf(run));
    if (!isSharded(before)) {
      const text = "no prefix is sharded; see kvadm shard create --help\n";
      return { kind: "shards", json: { prefixes: [], groups: [], move: null }, text, value: "" };
    }
    await pause(SAMPLE_MS);
    const view = await client.shards.view();
    const poll = groupPoll(view, await pollAgain(client, before));
    const rates = groupRates(groupPoll(view, before), poll, performance.now() - startMs);
    const { epoch, prefixes, move: current } = view.map;
    const groups = jsonGroups(poll, rates);
    return {
      kind: "shards",
      json: { epoch, prefixes: prefixes.map(jsonPrefix), groups, move: current ? jsonMove(current) : null },
      text: [
        prefixes.length === 0
          ? ""
          : `${tableText(run, ["PREFIX", "GROUPS", "TO MOVE"], prefixes.map(prefixRow))}\n`,
        groupTable(poll, columnsOf(run.terminal), rates),
        current === undefined ? "" : `\n${moveProgress(poll)}\n`,
      ],
      value: prefixes.map(({ prefix }) => `${showKey(prefix)}\n`),
    };
  });
}

function prefixRow(sharded: ShardedPrefix): readonly string[] {
  const groups = [...new Set(sharded.owners)].sort((left, right) => left - right);
  return [showKey(sharded.prefix), groups.map(groupCell).join(","), `${misplacedCount(sharded)}`];
}

function jsonPrefix(sharded: ShardedPrefix): Json {
  const owners = [...shardsByGroup(sharded.owners)].map(([group, set]) => ({
    group,
    shards: showShards(set),
  }));
  return { ...jsonBytes("prefix", sharded.prefix), owners, to_move: misplacedCount(sharded) };
}

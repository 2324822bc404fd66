import { type GroupId, type NodeId, ROOT_GROUP } from "../../../../core/base/ids.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { groupOf, type ShardGroup, type ShardMap } from "../../../../core/kv/shards/map.ts";
import { leastLoaded, removalPlan, replacementPlan } from "../../../../core/kv/shards/plans.ts";
import { knownGroup, parseGroup } from "../../../../system/text/shard-text.ts";
import { nodeName } from "../../../../tools/monitor/group-poll.ts";
import { memberNamed } from "../../../../tools/monitor/poll.ts";
import { type Layout, type Loss, loseGroups } from "../../../../tools/shards/repairs.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { withClient } from "../../../shared/session/session.ts";
import { ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { EDIT_OPTIONS, editMap, REPAIR_OPTIONS, SIZE_OPTION, withGroupSize } from "../../shards/map-edit.ts";

const GROUP = { group: { type: "string", describe: "the group's number" } } as const;
const GROUPS = { groups: { type: "string", array: true, describe: "the group numbers" } } as const;
const NODES = {
  nodes: { type: "string", array: true, describe: "three or five nodes to pin the group to" },
} as const;

/** `kvadm group`. */
export const groupCommand: Command = {
  usage: "group",
  describe: "manage the groups that serve shards",
  commands: [
    {
      usage: "add [nodes..]",
      describe: "add an empty group",
      details: "Assign shards to it with kvadm shard create, rebalance or move.",
      positionals: NODES,
      options: { ...SIZE_OPTION, ...EDIT_OPTIONS, ...ifMissingOption("a group was added on these nodes") },
      examples: [
        ["$0 group add", "place it on the three nodes with the fewest groups"],
        ["$0 group add n1 n2 n3", "on these nodes"],
      ],
      run: add,
    },
    {
      usage: "remove <group>",
      describe: "remove a group",
      details: "Its shards move to the other groups of their prefix, or to the root group if there are none.",
      positionals: GROUP,
      options: EDIT_OPTIONS,
      examples: [["$0 group remove 2 --dry-run", "preview the resulting shard moves"]],
      run: (run) => {
        const id = groupIn(run);
        return editMap(run, ({ map }) => removalPlan(map, knownGroup(map, id)));
      },
    },
    {
      usage: "members <group> [nodes..]",
      describe: "show or change a group's members",
      details: "Changing the members moves the shards to a new group on the given nodes.",
      positionals: { ...GROUP, ...NODES },
      options: EDIT_OPTIONS,
      examples: [
        ["$0 group members 2", "one name per line"],
        ["$0 group members 2 n1 n4 n5", "replace group 2 with a new group"],
      ],
      run: (run) => (run.args.texts("nodes").length === 0 ? showMembers(run) : replace(run)),
    },
    {
      usage: "recover <groups..>",
      describe: "recover a group that has permanently lost quorum",
      details: "Copies its shards from a surviving member to a new group.",
      positionals: GROUPS,
      options: REPAIR_OPTIONS,
      examples: [
        ["$0 group recover 2 --dry-run", "show what may be lost"],
        ["$0 group recover 2 5", "recover two groups while the others keep serving"],
      ],
      run: (run) => lose(run, "recover"),
    },
    {
      usage: "abandon <groups..>",
      describe: "abandon a group that has lost all its members",
      details: "Its keys are permanently lost. Its shards become available again, empty.",
      positionals: GROUPS,
      options: REPAIR_OPTIONS,
      examples: [["$0 group abandon 2 --dry-run", "show the shards whose keys would be lost"]],
      run: (run) => lose(run, "abandon"),
    },
  ],
};

function add(run: Run): Promise<Result> {
  const isPinned = run.args.texts("nodes").length > 0;
  if (isPinned && run.args.has("size")) throw usageError("specify either the nodes or --size");
  const ifMissing = run.args.flag("if-missing");
  if (ifMissing && !isPinned)
    throw usageError(
      "--if-missing requires the nodes; for a number of groups, use kvadm shard rebalance --groups N",
    );
  return editMap(run, (layout) => {
    if (isPinned) {
      const members = namedNodes(run, layout);
      const isThere = layout.map.groups.some((one) => isPinnedTo(one, members));
      return ifMissing && isThere ? [] : [{ kind: "add-group", members, isPinned }];
    }
    const placed = layout.map.groups.filter(({ isRetired }) => !isRetired).map(({ members }) => members);
    return withGroupSize(run, layout, (size, hosts) => [
      { kind: "add-group", members: leastLoaded(placed, hosts).slice(0, size), isPinned },
    ]);
  });
}

function replace(run: Run): Promise<Result> {
  const id = groupIn(run);
  return editMap(run, (layout) => {
    const { map } = layout;
    const members = namedNodes(run, layout);
    const group = groupOf(map, knownGroup(map, id));
    if (group?.isRetired !== false) {
      // An earlier run has added the new group, so this one only waits for the moves.
      const successor = successorOf(map, id);
      if (successor !== undefined && isPinnedTo(successor, members)) return [];
      throw usageError(`group ${id} is being removed; see kvadm shard ls`);
    }
    const isSame = isPinnedTo(group, members) && group.size === undefined;
    return isSame ? [] : replacementPlan(map, id, { members, isPinned: true });
  });
}

/** The group that gets all remaining shards of a retired group, if there is one. */
function successorOf({ groups, prefixes }: ShardMap, id: GroupId): ShardGroup | undefined {
  const targets = prefixes.flatMap(({ owners, targets }) =>
    targets.filter((_, shard) => owners[shard] === id),
  );
  return groups.find((one) => targets.length > 0 && targets.every((target) => target === one.id));
}

function isPinnedTo(group: ShardGroup, members: readonly NodeId[]): boolean {
  return group.isPinned && !group.isRetired && group.members.join() === members.join();
}

async function showMembers(run: Run): Promise<Result> {
  const id = groupIn(run);
  const view = await withClient(run, (client) => client.shards.view());
  const group = groupOf(view.map, knownGroup(view.map, id));
  const members = (group?.members ?? []).map((node) => nodeName(view, node));
  return {
    kind: "group_members",
    json: { group: id, members, pinned: group?.isPinned },
    text: members.map((name) => `${name}\n`),
  };
}

function groupIn({ args }: Run): GroupId {
  return besidesHome(args.text("group"));
}

function besidesHome(text: string): GroupId {
  const id = parseGroup(text);
  if (id === ROOT_GROUP)
    throw usageError("the root group consists of all members of the cluster: see kvadm member");
  return id;
}

/** In ascending order. */
function namedNodes({ args }: Run, { nodes }: Layout): readonly NodeId[] {
  const names = new Set(args.texts("nodes").flatMap((word) => word.split(",")));
  const ids = [...names].map((name) => memberNamed(nodes, name).id);
  if (ids.length === 3 || ids.length === 5) return ids.sort((left, right) => left - right);
  throw usageError(`a group requires three or five distinct members, not ${ids.length}`);
}

function lose(run: Run, verb: Loss): Promise<Result> {
  const ids = run.args.texts("groups").map(besidesHome);
  return editMap(run, (layout) => loseGroups(layout, ids, verb));
}

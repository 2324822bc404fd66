import type { NodeId } from "../../base/ids.ts";
import { groupOf, type ShardMap } from "../../kv/shards/map.ts";
import { changedMap, type MapChange } from "../../kv/shards/map-change.ts";
import { GROUP_SIZE } from "../../kv/shards/plans.ts";
import type { ShardView } from "../../wire/shard-codec.ts";
import { nodeName } from "../monitor/group-survey.ts";
import { surveyMembers } from "../monitor/survey.ts";
import type { Run } from "../program/command.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { printForPeople } from "../program/output.ts";
import { ProgramError, usageError } from "../program/program-error.ts";
import type { Json, Result } from "../program/result.ts";
import { timeoutOf, withClient } from "../session/session.ts";
import { refuseOlderNodes, refuseUnreachable } from "./map-guards.ts";
import { awaitMoves, dueMoves, jsonMove, showMove } from "./moves.ts";

/** The options of every verb that changes the map. */
export const EDIT_OPTIONS = {
  "dry-run": { type: "boolean", describe: "only show what would change" },
  wait: {
    type: "boolean",
    default: true,
    describe: "wait until the shards have moved; after --no-wait, --timeout or Ctrl-C they go on moving",
  },
} as const;

export const SIZE_OPTION = {
  size: { type: "string", choices: ["3", "5"], describe: "the members of each new group [3]" },
} as const;

/** The input of a plan. */
export interface Layout extends ShardView {
  /** The nodes that answer. */
  readonly available: readonly NodeId[];
}

/** Changes the map by a plan, says what follows from that, and waits for the moves. */
export function editMap(run: Run, plan: (layout: Layout) => readonly MapChange[]): Promise<Result> {
  const isDryRun = run.args.flag("dry-run");
  return withClient(run, async (client) => {
    const members = await surveyMembers(client, timeoutOf(run));
    refuseOlderNodes(members);
    const available = members.flatMap(({ status }) => status?.id ?? []);
    const planned = (before: ShardView) => {
      const changes = plan({ ...before, available });
      const map = changedMap(before.map, changes);
      if (typeof map === "string") throw usageError(map);
      refuseUnreachable(before, map, members);
      return { before, changes, map };
    };
    let edit = planned(await client.shards.view());
    if (!isDryRun)
      await client.shards.change((view) => {
        edit = planned(view);
        return edit.changes;
      });
    const { json, lines } = difference(edit.before, edit.map);
    printForPeople(
      run,
      lines.map((line) => `${isDryRun ? "would " : ""}${line}\n`),
    );
    const waits = !isDryRun && run.args.flag("wait");
    if (waits) await awaitMoves(run, client, edit.map);
    const isDone = waits || dueMoves(edit.map).length === 0;
    const outcome = isDone ? "every shard is in its place" : "the shards are moving; see kvadm shard ls";
    return {
      kind: "shards_changed",
      json: { dry_run: isDryRun, ...json, done: isDone },
      text: `${isDryRun ? "nothing was changed" : outcome}\n`,
    };
  });
}

/** Runs a plan with the size from `--size`, and refuses it if too few nodes answer for its new groups. */
export function withGroupSize(
  run: Run,
  { nodes, available }: Layout,
  plan: (size: number) => readonly MapChange[],
  byDefault = GROUP_SIZE,
): readonly MapChange[] {
  const size = run.args.integer("size", 3, 5) ?? Math.min(byDefault, nodes.length);
  if (size > nodes.length)
    throw usageError(`--size ${size}: the cluster has only ${nodes.length}; add nodes with kvadm member add`);
  const changes = plan(size);
  if (available.length >= size || changes.every(({ kind }) => kind !== "add-group")) return changes;
  const message = `a new group needs ${size} members that answer, and only ${available.length} do: see kvadm status`;
  throw new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "unsafe" });
}

function difference(
  before: ShardView,
  map: ShardMap,
): { readonly json: Json; readonly lines: readonly string[] } {
  const added = map.groups
    .filter(({ id }) => id >= before.map.nextGroup)
    .map(({ id, members }) => ({ group: id, members: members.map((node) => nodeName(before, node)) }));
  const removed = map.groups
    .filter(({ id, isRetired }) => isRetired && groupOf(before.map, id)?.isRetired === false)
    .map(({ id }) => id);
  const moves = dueMoves(map);
  return {
    json: { epoch: map.epoch, added, moves: moves.map(jsonMove), removed },
    lines: [
      ...added.map(({ group, members }) => `add group ${group} on ${members.join(", ")}`),
      ...moves.map((move) => `move ${showMove(move)}`),
      ...removed.map((id) => `remove group ${id} once it is empty`),
    ],
  };
}

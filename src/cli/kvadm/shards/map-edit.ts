import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../../core/base/ids.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { groupOf, type ShardMap } from "../../../core/kv/shards/map.ts";
import { changedMap, type MapChange, supportedChanges } from "../../../core/kv/shards/map-change.ts";
import { GROUP_SIZE } from "../../../core/kv/shards/plans.ts";
import type { ShardView } from "../../../core/wire/clients/shard-codec.ts";
import { groupPoll, nodeName } from "../../../tools/monitor/group-poll.ts";
import { awaitMembers, type PolledMember, votersOf } from "../../../tools/monitor/poll.ts";
import { upgradeOf } from "../../../tools/monitor/upgrade.ts";
import { dueMoves, showMove } from "../../../tools/shards/due-moves.ts";
import { refuseUnreachable, unsafe } from "../../../tools/shards/map-guards.ts";
import type { Layout, Repair } from "../../../tools/shards/repairs.ts";
import type { Run } from "../../shared/program/command.ts";
import { printForPeople, warn } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../shared/session/session.ts";
import { demandYes } from "../../shared/terminal/confirmation.ts";
import { awaitMoves, jsonMove, refuseUndone } from "./moves.ts";

/** Options shared by commands that modify the shard map. */
export const EDIT_OPTIONS = {
  "dry-run": { type: "boolean", describe: "only show what would change" },
  wait: {
    type: "boolean",
    default: true,
    describe:
      "wait until the shards have moved; after --no-wait, --timeout or Ctrl-C the move continues in the background",
  },
} as const;

export const REPAIR_OPTIONS = {
  ...EDIT_OPTIONS,
  yes: { type: "boolean", alias: "y", describe: "do not ask for confirmation" },
} as const;

export const SIZE_OPTION = {
  size: { type: "string", choices: ["3", "5"], describe: "the size of each new group [3]" },
} as const;

/** Applies a plan to the shard map, prints its effects, and waits for the shard moves. */
export function editMap(run: Run, plan: (layout: Layout) => readonly MapChange[] | Repair): Promise<Result> {
  const isDryRun = run.args.flag("dry-run");
  return withClient(run, async (client) => {
    let members = await awaitMembers(client, timeoutOf(run));
    const planned = (before: ShardView): Edit => editOf(before, members, plan);
    let edit = planned(await client.shards.view());
    const { repair } = edit;
    if (repair !== undefined && !isDryRun && !run.args.flag("yes")) {
      await confirm(run, edit);
      // A group may have recovered while the operator was reviewing the plan.
      members = await awaitMembers(client, timeoutOf(run));
    }
    if (!isDryRun)
      await client.shards.change((view) => {
        edit = planned(view);
        if (edit.repair === undefined || edit.repair.losses.join() === repair?.losses.join())
          return edit.changes;
        throw unsafe(
          "nothing was changed, because the cluster was modified concurrently: repeat the command",
        );
      });
    printForPeople(run, planText(edit, isDryRun));
    warnOfLearners(run, edit, members);
    const waits = !isDryRun && run.args.flag("wait");
    if (waits) refuseUndone(edit.before.map, edit.map, await awaitMoves(run, client, edit.map));
    const isDone = waits || (dueMoves(edit.map).length === 0 && edit.map.move === undefined);
    const outcome = isDone ? "all shards are in place" : "the shards are moving; see kvadm shard ls";
    const changed =
      !isDryRun && !isDeepStrictEqual({ ...edit.map, epoch: 0 }, { ...edit.before.map, epoch: 0 });
    const risks = edit.repair && { steps: edit.repair.steps, may_be_lost: edit.repair.losses };
    return {
      kind: "shards_changed",
      json: { dry_run: isDryRun, ...difference(edit.before, edit.map).json, ...risks, done: isDone, changed },
      text: `${isDryRun ? "nothing was changed" : outcome}\n`,
    };
  });
}

/** A validated plan and the resulting shard map. */
interface Edit {
  readonly before: ShardView;
  readonly changes: readonly MapChange[];
  readonly repair: Repair | undefined;
  readonly map: ShardMap;
}

function editOf(
  before: ShardView,
  members: readonly PolledMember[],
  plan: (layout: Layout) => readonly MapChange[] | Repair,
): Edit {
  const voters = votersOf(members);
  const others = members.filter((member) => !voters.includes(member));
  const idsOf = (some: readonly PolledMember[]) => some.flatMap(({ status }) => status?.id ?? []);
  const learners = { count: others.length, available: idsOf(others) };
  const wanted = plan({
    ...before,
    available: idsOf(voters),
    learners,
    groups: groupPoll(before, members).groups,
  });
  const [planned, repair] = "changes" in wanted ? [wanted.changes, wanted] : [wanted, undefined];
  const changes = supportedChanges(planned, upgradeOf(members).clusterVersion);
  const map = changedMap(before.map, changes);
  if (typeof map === "string") throw usageError(map);
  if (repair === undefined) refuseUnreachable(before, map, members);
  return { before, changes, repair, map };
}

function warnOfLearners(run: Run, { before, changes }: Edit, members: readonly PolledMember[]): void {
  const voters = votersOf(members).map(({ name }) => name);
  const placed = changes.flatMap((change) => (change.kind === "add-group" ? change.members : []));
  for (const name of new Set(placed.map((node) => nodeName(before, node))))
    if (!voters.includes(name)) warn(run, `${name} is a learner, but it votes in its shard groups`);
}

function planText({ before, map, repair }: Edit, isProposal: boolean): string {
  const steps = [...(repair?.steps ?? []), ...difference(before, map).lines];
  const losses = repair?.losses.map((loss) => `may be lost: ${loss}`) ?? [];
  return [
    ...steps.map((step) => `${isProposal ? "would " : ""}${step}`),
    ...(repair?.losses.length === 0 ? ["no key is lost"] : losses),
  ]
    .map((line) => `${line}\n`)
    .join("");
}

async function confirm({ terminal }: Run, edit: Edit): Promise<void> {
  terminal.err(planText(edit, true));
  if (!terminal.isInteractive)
    throw usageError("nothing was changed: --yes is required in non-interactive mode");
  await demandYes(terminal, "continue?");
}

/**
 * Runs a plan with the size from `--size` and the nodes for new groups, and refuses it if too few of them respond. Learners
 * are among those nodes only if the size cannot be reached without them.
 */
export function withGroupSize(
  run: Run,
  { nodes, available, learners }: Layout,
  plan: (size: number, hosts: readonly NodeId[]) => readonly MapChange[],
  byDefault = GROUP_SIZE,
): readonly MapChange[] {
  const voters = nodes.length - learners.count;
  const named = run.args.integer("size", 3, 5);
  const size = named ?? Math.min(byDefault, voters);
  if (size > nodes.length)
    throw usageError(`--size ${size}: the cluster has only ${nodes.length}; add nodes with kvadm member add`);
  const hosts = size > voters ? [...available, ...learners.available] : available;
  const changes = plan(named ?? byDefault, hosts);
  if (changes.every(({ kind }) => kind !== "add-group")) return changes;
  if (hosts.length < size)
    throw unsafe(
      `a new group needs ${size} reachable members, but found only ${hosts.length}: see kvadm status`,
    );
  return changes;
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

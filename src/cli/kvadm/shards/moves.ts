import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { ALL_HOME, hasSwitched, isLost, misplacedCount, type ShardMap } from "../../../core/kv/shards/map.ts";
import { entryFor, shardsIn } from "../../../core/kv/shards/shard.ts";
import { ownAlarmsOf } from "../../../core/wire/alarm.ts";
import { ticks } from "../../../system/io/system-timers.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { showShards } from "../../../system/text/shard-text.ts";
import {
  type GroupPoll,
  groupName,
  groupPoll,
  lostMajorityAdvice,
} from "../../../tools/monitor/group-poll.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import { type DueMove, showMove } from "../../../tools/shards/due-moves.ts";
import { unsafe } from "../../../tools/shards/map-guards.ts";
import type { Run } from "../../shared/program/command.ts";
import { print } from "../../shared/program/output.ts";
import type { Json } from "../../shared/program/result.ts";
import { timeLimitOf } from "../../shared/session/session.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

const POLL_MS = 200;
/** The timeout of each poll. */
const ASK_MS = 5_000;

/** Grace period before reporting quorum loss: the group may be restarting, or the move may not need it. */
const NOTE_MS = 3_000;
/** How long to wait for a quorum or for disk space if `--timeout` is not set. */
const STUCK_MS = 30_000;

export function jsonMove({ prefix, shards, from, to }: DueMove): Json {
  return {
    ...jsonBytes("prefix", prefix),
    from,
    to,
    count: shardsIn(shards).length,
    shards: showShards(shards),
  };
}

/** Describes the progress of the current shard move, if any. */
export function moveProgress({ map, groups }: GroupPoll): string | undefined {
  const { move } = map;
  if (move === undefined) return undefined;
  if (isLost(map, move.to) && !hasSwitched(map)) return `canceling the move of ${showMove(move)}`;
  const copied = groups.find(({ id }) => id === move.to)?.best?.copiedKeys ?? 0;
  return `moving ${showMove(move)}: ${hasSwitched(map) ? "deleting the old copy" : `${copied} keys copied`}`;
}

/** Waits for all shard moves, and returns the map. `--timeout`, Ctrl-C or a lasting obstacle ends the wait, but not the moves. */
export async function awaitMoves(run: Run, client: Client, start: ShardMap): Promise<ShardMap> {
  const timeoutMs = timeLimitOf(run);
  using progress = new ProgressLine(run.terminal, () => performance.now());
  let obstacle: { readonly text: string; readonly sinceMs: number; isTold: boolean } | undefined;
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: timeoutMs })) {
    const poll = await look(client);
    if (poll !== undefined && poll.map.move === undefined && misplaced(poll.map) === 0) return poll.map;
    const text = obstacleOf(poll, start) ?? poll?.alarm;
    if (text !== obstacle?.text)
      obstacle = text === undefined ? undefined : { text, sinceMs: performance.now(), isTold: false };
    const stuckMs = obstacle === undefined ? 0 : performance.now() - obstacle.sinceMs;
    if (poll !== undefined && timeoutMs === undefined && stuckMs >= STUCK_MS) break;
    if (obstacle?.isTold === false && stuckMs >= NOTE_MS) {
      obstacle.isTold = true;
      progress.clear();
      print(run, { note: `kvadm: ${text}\n` });
    }
    if (poll === undefined || run.args.flag("quiet")) continue;
    progress.show(1 - misplaced(poll.map) / Math.max(1, misplaced(start)), moveProgress(poll) ?? "");
  }
  const reason = obstacle?.text ?? "the shards are still moving; check progress with kvadm shard ls";
  const message = `the shard map was updated, but ${reason}`;
  throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
}

/** Fails if a shard that a command has assigned to another group has ended up where it was. */
export function refuseUndone(before: ShardMap, planned: ShardMap, settled: ShardMap): void {
  const isUndone = planned.prefixes.some(({ prefix, owners, targets }) => {
    const earlier = entryFor(before.prefixes, prefix)?.targets ?? ALL_HOME;
    const final = entryFor(settled.prefixes, prefix)?.owners ?? ALL_HOME;
    return targets.some(
      (to, shard) => to !== earlier[shard] && to !== final[shard] && final[shard] === owners[shard],
    );
  });
  if (isUndone)
    throw unsafe(
      "some shards have not moved, because another command canceled or reversed their move, or a disk ran out of space: see kvadm shard ls",
    );
}

/** Undefined while the root group does not respond. */
async function look(
  client: Client,
): Promise<(GroupPoll & { readonly alarm: string | undefined }) | undefined> {
  try {
    const members = await pollMembers(client, ASK_MS);
    const alarms = members.flatMap(({ status }) => (status === undefined ? [] : ownAlarmsOf(status)));
    const alarm = alarms.find(({ kind }) => kind === "move_stuck")?.text;
    return { ...groupPoll(await client.shards.view({ timeoutMs: ASK_MS }), members), alarm };
  } catch (error) {
    if (error instanceof KvdError && error.failure.retryable) return undefined;
    throw error;
  }
}

function obstacleOf(poll: GroupPoll | undefined, start: ShardMap): string | undefined {
  if (poll === undefined) return "the move is waiting for the root group, which is not responding";
  const { move } = poll.map;
  const down = poll.groups.find(
    ({ id, hasMajority }) => !hasMajority && (id === move?.from || id === move?.to),
  );
  if (down === undefined) return undefined;
  const isTooLate = start.isCancelled && move?.epoch === start.move?.epoch && down.id === move?.to;
  const late = isTooLate
    ? "it is too late to cancel once the source group has released the shards, and "
    : "";
  return `${late}the move is waiting for ${groupName(down.id)}, which has no majority: ${lostMajorityAdvice(poll.map, down)}`;
}

function misplaced({ prefixes }: ShardMap): number {
  return prefixes.reduce((sum, prefix) => sum + misplacedCount(prefix), 0);
}

import { type Failure, failure } from "../../../core/base/errors.ts";
import { badRequest } from "../../../core/kv/arguments/invalid-reasons.ts";
import { clockText } from "../../../core/kv/audit/clock-uncertainty.ts";
import { changesAround, firstChangeFrom, SKEW_MS_MAX } from "../../../core/kv/history/revision-at.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { State } from "../state/state.ts";
import { lastArrival } from "./shard-reads.ts";
import type { ReadRequest } from "./waiting-reads.ts";

/** To allow for client clock skew, a read may wait for a timestamp up to this far ahead of the leader's clock. */
const AHEAD_MS_MAX = 2_000;

/** A revision, and the earliest wall-clock time at which it is known to have existed. */
interface TimedRevision {
  readonly revision: number;
  readonly wallMs: number;
}

/**
 * The last revision at or before the time of a read. The machine must have passed that time, so the answer is the same
 * on all nodes and never changes. `clockMs` is this node's wall clock.
 */
export function revisionAt(
  atMs: number,
  request: ReadRequest,
  { machine, reader }: Pick<State, "machine" | "reader">,
  clockMs: number,
): TimedRevision | Failure {
  const { compacted, sinceMs, ownedShards } = machine;
  const arrival = lastArrival(ownedShards, request) ?? 0;
  // A shard that arrived before the upgrade has no note.
  const note = arrival > compacted ? firstChangeFrom(reader, arrival) : undefined;
  const arrivedMs = note?.revision === arrival ? (note.wallMs ?? 0) : 0;
  const first = { revision: Math.max(compacted, arrival), wallMs: Math.max(sinceMs, arrivedMs) };
  if (atMs < first.wallMs)
    return wrongClockReason(atMs, first.wallMs, clockMs) ?? beforeHistory(atMs, first, arrivedMs >= sinceMs);
  const { before, after } = changesAround(
    reader,
    { revision: machine.revision, compacted: first.revision },
    atMs,
  );
  const found =
    before === undefined ? first : { revision: before.revision, wallMs: before.wallMs ?? first.wallMs };
  return wrongClockReason(atMs, after?.wallMs ?? 0, clockMs) ?? found;
}

/** `nextMs` is the first timestamp in the history after `atMs`. */
function wrongClockReason(atMs: number, nextMs: number, clockMs: number): Failure | undefined {
  if (nextMs <= clockMs + SKEW_MS_MAX) return undefined;
  return unknownReason(
    atMs,
    `the history resumes at ${shown(nextMs)}, but this node's clock reads ${shown(clockMs)}`,
  );
}

/** Returns an error if the audit trail marks the read's timestamp as uncertain because of a clock jump. */
export function uncertaintyReason(
  atMs: number,
  {
    state,
    auditNotes,
    group,
    clock,
  }: Pick<GroupBase, "clock" | "group" | "state"> & { readonly auditNotes: AuditNotes },
): Failure | undefined {
  const { machine, reader } = state;
  const around = (wallMs: number) => changesAround(reader, machine, wallMs);
  for (const uncertainty of auditNotes.uncertainties) {
    if (uncertainty.group !== group) continue;
    if (uncertainty.kind === "stands") {
      // If this node's clock is past the frozen timestamp, the leader's clock is behind.
      const mayBeAhead = hasGapAt(atMs, uncertainty, state) && clock.wallMs() < uncertainty.standsMs;
      if (atMs >= uncertainty.standsMs || mayBeAhead)
        return unknownReason(atMs, clockText(group, uncertainty));
    } else if (atMs > uncertainty.fromMs && atMs < uncertainty.untilMs) {
      // Frozen timestamps cause no uncertainty if nothing changed in that period.
      const lastMs = around(uncertainty.untilMs - 1).before?.wallMs ?? machine.sinceMs;
      if (uncertainty.kind === "leaps" || lastMs > uncertainty.fromMs)
        return unknownReason(
          atMs,
          `times are uncertain from ${shown(uncertainty.fromMs)} to ${shown(uncertainty.untilMs)}`,
        );
    }
  }
  return undefined;
}

/** Whether the history has a gap here as long as the backward jump, which indicates a clock that was ahead. */
export function hasGapAt(
  atMs: number,
  { standsMs, clockMs }: { readonly standsMs: number; readonly clockMs: number },
  { machine, reader }: Pick<State, "machine" | "reader">,
): boolean {
  const { before, after } = changesAround(reader, machine, atMs);
  const [fromMs = machine.sinceMs, nextMs = 0] = [before?.wallMs, after?.wallMs];
  return nextMs > clockMs && nextMs - fromMs >= standsMs - clockMs;
}

function unknownReason(atMs: number, evidence: string): Failure {
  return badRequest(
    `the state at ${shown(atMs)} cannot be determined because a clock is or was wrong: ${evidence}; ` +
      "specify a revision instead of a time; see kvadm audit and kvadm doctor for details on the clocks",
  );
}

/** Why the leader rejects a read's timestamp instead of waiting for it. `clockMs` is its wall clock. */
export function futureReason(atMs: number, clockMs: number): Failure | undefined {
  if (atMs <= clockMs + AHEAD_MS_MAX) return undefined;
  return badRequest(`${shown(atMs)} is in the future: the leader's clock reads ${shown(clockMs)}`);
}

function beforeHistory(atMs: number, first: TimedRevision, hasMoved: boolean): Failure {
  const reason = hasMoved ? ", when these keys moved to another group" : "";
  const message = `${shown(atMs)} is too far in the past; the history starts at ${shown(first.wallMs)}${reason}`;
  return { ...failure("compacted", "not_applied", message), oldest: first.revision + 1 };
}

function shown(wallMs: number): string {
  return new Date(wallMs).toISOString();
}

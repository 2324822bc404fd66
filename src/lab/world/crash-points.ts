import type { LogWrite } from "../../node/storage/storage.ts";

/**
 * The possible parts of a commit. `slice` is a state flush, `snapshot` spans a snapshot's first chunk through its
 * manifest, and `state-build` covers building a received state.
 */
export const COMMIT_PARTS = [
  "promise",
  "entry",
  "learned",
  "membership",
  "truncate",
  "install",
  "peer",
  "slice",
  "snapshot",
  "received-chunk",
  "state-build",
] as const;
export type CommitPart = (typeof COMMIT_PARTS)[number];

/**
 * Commit phases: about to be submitted; submitted; durable but not yet reported to the process; reported, with all
 * dependent work done.
 */
export const COMMIT_PHASES = ["before", "submitted", "committed", "announced"] as const;
export type CommitPhase = (typeof COMMIT_PHASES)[number];

/** Crash points outside any commit. */
const MOMENTS = [
  /** The protocol has reported a slot as chosen, but the rest of that step has not run yet. */
  "apply-before",
  /** The chosen slots are applied and pending requests are answered, but the replies may not have been sent. */
  "apply-after",
  "send-member",
  "send-client",
  /** A commit is visible to readers, but a power failure can still undo it. */
  "commit-unsynced",
  /** Part of a flush is durable, and the rest is pending. */
  "piece-committed",
  /** Startup is about to make the next commit that rolls back a partial flush. */
  "rollback-step",
  /** The storage is opening, and is about to modify the disk. */
  "start-recovering",
  /** The node has read its disk, but is not listening yet. */
  "start-recovered",
  /** The node is listening, but has not ticked yet. */
  "start-listening",
  "stop-begun",
  "stop-sending",
  /** All work has drained, and the storage is about to be closed. */
  "stop-closing",
  "stop-closed",
] as const;

/** A named point at which a process may be killed. A commit passes the point of each part that it holds. */
export type CrashPoint = `${CommitPart}-${CommitPhase}` | (typeof MOMENTS)[number];

export const CRASH_POINTS: readonly CrashPoint[] = [
  ...COMMIT_PARTS.flatMap((part) => COMMIT_PHASES.map((phase) => `${part}-${phase}` as const)),
  ...MOMENTS,
];

/** Crash points by part and phase. */
export const POINTS = Object.fromEntries(
  COMMIT_PARTS.map((part) => [
    part,
    Object.fromEntries(COMMIT_PHASES.map((phase) => [phase, `${part}-${phase}` as const])),
  ]),
) as Readonly<Record<CommitPart, Readonly<Record<CommitPhase, CrashPoint>>>>;

/** The "passed" and "killed" counter names for each crash point. */
export const PASSED = countsOf("passed");
export const KILLED = countsOf("killed");

function countsOf(what: string): Readonly<Record<CrashPoint, string>> {
  const entries = CRASH_POINTS.map((point) => [point, `${what}:${point}`]);
  return Object.fromEntries(entries) as Record<CrashPoint, string>;
}

/** The distinct parts of a log commit, in COMMIT_PARTS order. */
export function partsOf(writes: readonly LogWrite[]): readonly CommitPart[] {
  const found = new Set<CommitPart>();
  for (const write of writes) {
    if (write.kind === "peer") found.add("peer");
    else for (const { kind } of write.writes) found.add(kind === "promised" ? "promise" : kind);
  }
  return COMMIT_PARTS.filter((part) => found.has(part));
}

import type { LogWrite } from "../../node/storage/storage.ts";

/**
 * The parts that a commit may hold. `slice` is a flush of the state;
 * `snapshot` reaches from the first chunk of a snapshot to its manifest; `state-build` covers everything that
 * builds a received state.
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
 * The phases of a commit: about to be handed to the disk; handed over; on the disk, but the process does not
 * know it yet; known to be on the disk, and everything that waited for it is done.
 */
export const COMMIT_PHASES = ["before", "submitted", "committed", "announced"] as const;
export type CommitPhase = (typeof COMMIT_PHASES)[number];

/** Crash points in the life of a process that belong to no commit. */
const MOMENTS = [
  /** The protocol has reported a slot as chosen, but the rest of that step has not run yet. */
  "apply-before",
  /**
   * The chosen slots are applied and the waiting requests are answered, though perhaps no answer has left
   * yet.
   */
  "apply-after",
  "send-member",
  "send-client",
  /** Readers see a commit of an environment, which a power cut can still undo. */
  "commit-unsynced",
  /** Part of a flush is durable, and the rest is pending. */
  "piece-committed",
  /** Startup is about to make the next commit that rolls back a partial flush. */
  "rollback-step",
  /** The storage is being opened, and is about to change something on the disk. */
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

/** The names of the counters "passed here" and "killed here" for each crash point. */
export const PASSED = countsOf("passed");
export const KILLED = countsOf("killed");

function countsOf(what: string): Readonly<Record<CrashPoint, string>> {
  const entries = CRASH_POINTS.map((point) => [point, `${what}:${point}`]);
  return Object.fromEntries(entries) as Record<CrashPoint, string>;
}

/** The parts that a commit of the log holds, each once, in the order of COMMIT_PARTS. */
export function partsOf(writes: readonly LogWrite[]): readonly CommitPart[] {
  const found = new Set<CommitPart>();
  for (const write of writes) {
    if (write.kind === "peer") found.add("peer");
    else for (const { kind } of write.writes) found.add(kind === "promised" ? "promise" : kind);
  }
  return COMMIT_PARTS.filter((part) => found.has(part));
}

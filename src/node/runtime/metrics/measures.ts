import { knownMetrics, type MetricEntry, type Metrics } from "../../../core/base/metrics.ts";
import { countsTogether, Durations } from "../../../core/base/time-buckets.ts";
import type { NodeMeasures } from "../../../core/wire/status-messages.ts";
import type { CommitTimer } from "../../storage/storage.ts";
import type { NodeDeps } from "../base/node-deps.ts";

/** How long leader changes are remembered. */
const LEADERS_MS = 10 * 60_000;
const LEADERS_MAX = 64;

type Host = Pick<NodeDeps, "clock" | "machine">;

/** A node's measurements: latencies, metrics, and how often the leader changed. */
export class Measures {
  readonly stateCommits: CommitTimer = {
    nowMs: () => this.#deps.clock.nowMs(),
    onCommit: (elapsedMs) => this.#timings.add("state_commit", elapsedMs),
  };
  readonly #deps: Host;
  /** Settings that should be the same at all members. */
  readonly #settings: ReadonlyMap<string, string>;
  readonly #timings = new Timings();
  readonly #commits = new RecentTimes();
  readonly #startMs: number;
  #leadersMs: number[] = [];
  #wantedLeadersMs: number[] = [];
  #lastLeaderMs: number | undefined;
  #backupUntilMs: number | undefined;

  constructor(deps: Host, settings: ReadonlyMap<string, string>) {
    this.#deps = deps;
    this.#settings = settings;
    this.#startMs = deps.clock.nowMs();
  }

  /** Records and returns the latency of a completed request. */
  answered(kind: string, sinceMs: number): number {
    const tookMs = this.#deps.clock.nowMs() - sinceMs;
    this.#timings.add(kind, tookMs);
    return tookMs;
  }

  /** Records the duration of a log commit, including the sync. */
  committed(elapsedMs: number): void {
    this.#timings.add("log_commit", elapsedMs);
    this.#commits.add(elapsedMs, this.#deps.clock.nowMs());
  }

  /** Records a leader change. */
  onLeader(): void {
    const nowMs = this.#deps.clock.nowMs();
    this.#lastLeaderMs = nowMs;
    this.#leadersMs = [...this.#leadersMs, nowMs].slice(-LEADERS_MAX);
  }

  /** Marks the latest leader change as requested by the operator. */
  onWantedLeader(): void {
    this.#wantedLeadersMs = [...this.#wantedLeadersMs, this.#deps.clock.nowMs()].slice(-LEADERS_MAX);
  }

  /** A backup has all changes up to this wall-clock time. Only a backup that cannot use the side log reports here. */
  onBackup(untilMs: number): void {
    this.#backupUntilMs = untilMs;
  }

  /** The measurements for the status, with the metrics that the caller has read from other components. */
  report(others: readonly MetricEntry[]): NodeMeasures {
    const { clock } = this.#deps;
    const settings = this.#settings;
    const timings = new Map(this.#timings.all);
    timings.set("log_commit_lately", this.#commits.counts(clock.nowMs()));
    return { wallMs: clock.wallMs(), figures: this.#metrics(others), settings, timings };
  }

  #metrics(others: readonly MetricEntry[]): Metrics {
    const { clock, machine } = this.#deps;
    const nowMs = clock.nowMs();
    return new Map([
      ...knownMetrics({
        uptime_ms: nowMs - this.#startMs,
        leaders_lately: recentCount(this.#leadersMs, nowMs),
        leaders_wanted: recentCount(this.#wantedLeadersMs, nowMs) || undefined,
        leader_age_ms: this.#lastLeaderMs === undefined ? undefined : nowMs - this.#lastLeaderMs,
        backup_until_ms: this.#backupUntilMs,
      }),
      ...others,
      ...this.#timings.sums,
      ...(machine?.() ?? []),
    ]);
  }
}

function recentCount(timesMs: readonly number[], nowMs: number): number {
  return timesMs.filter((atMs) => nowMs - atMs < LEADERS_MS).length;
}

/** Latencies by name since the start, as counts in the buckets of `base/time-buckets.ts`. */
export class Timings {
  readonly #byName = new Map<string, Durations>();

  add(name: string, elapsedMs: number): void {
    let durations = this.#byName.get(name);
    if (durations === undefined) {
      durations = new Durations();
      this.#byName.set(name, durations);
    }
    durations.add(elapsedMs);
  }

  /** The bucket counts by name, omitting trailing empty buckets. */
  get all(): ReadonlyMap<string, readonly number[]> {
    return new Map([...this.#byName].map(([name, { counts }]) => [name, counts]));
  }

  /** The totals, reported as the `NAME_sum_ms` metrics. */
  get sums(): readonly MetricEntry[] {
    return [...this.#byName].map(([name, { sumMs }]) => [`${name}_sum_ms`, sumMs]);
  }
}

/** Half the length of the recent-latency window. */
const HALF_MS = 5 * 60_000;

/** The latencies of the last five to ten minutes. */
export class RecentTimes {
  #sinceMs = Number.NEGATIVE_INFINITY;
  #current = new Durations();
  #previous = new Durations();

  add(elapsedMs: number, nowMs: number): void {
    this.#rotate(nowMs);
    this.#current.add(elapsedMs);
  }

  counts(nowMs: number): readonly number[] {
    this.#rotate(nowMs);
    return countsTogether([this.#current.counts, this.#previous.counts]);
  }

  #rotate(nowMs: number): void {
    const ageMs = nowMs - this.#sinceMs;
    if (ageMs < HALF_MS) return;
    this.#previous = ageMs < 2 * HALF_MS ? this.#current : new Durations();
    this.#current = new Durations();
    this.#sinceMs = nowMs;
  }
}

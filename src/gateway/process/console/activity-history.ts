import type { Clock } from "../../../core/base/seams.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { type Rates, ratesOf } from "../../../tools/monitor/activity.ts";
import type { HistoryReport, Series } from "../../console/reports.ts";

export const SAMPLE_MS = 5_000;
const SAMPLES_MAX = 3_600_000 / SAMPLE_MS;

interface Sample {
  readonly atMs: number;
  readonly leader: string | null;
  readonly rates: Rates;
}

/** The last hour of one node's rates and latencies. */
export class ActivityHistory {
  readonly #clock: Clock;
  readonly #samples: Sample[] = [];
  #previous: NodeStatus | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call every SAMPLE_MS. The first sample only sets the baseline. */
  add(status: NodeStatus): void {
    const rates = this.#previous && ratesOf(this.#previous, status);
    this.#previous = status;
    if (rates === undefined) return;
    this.#samples.push({ atMs: this.#clock.nowMs(), leader: status.leader?.name ?? null, rates });
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift();
  }

  report(): HistoryReport {
    const nowMs = this.#clock.nowMs();
    const column = (of: (rates: Rates) => number | undefined): HistoryReport["series"][Series] =>
      this.#samples.map(({ rates }) => rounded(of(rates)));
    return {
      wallMs: this.#clock.wallMs(),
      agesMs: this.#samples.map(({ atMs }) => Math.round(nowMs - atMs)),
      leaders: this.#samples.map(({ leader }) => leader),
      series: {
        revisions: column(({ revisions }) => revisions),
        writes: column(({ writes }) => writes),
        reads: column(({ reads }) => reads),
        failures: column(({ failures }) => failures),
        processorPercent: column(({ processor }) => 100 * processor),
        writeP50Ms: column(({ writeTimes }) => writeTimes.p50Ms),
        writeP99Ms: column(({ writeTimes }) => writeTimes.p99Ms),
        readP50Ms: column(({ readTimes }) => readTimes.p50Ms),
        readP99Ms: column(({ readTimes }) => readTimes.p99Ms),
        syncP50Ms: column(({ syncTimes }) => syncTimes.p50Ms),
        syncP99Ms: column(({ syncTimes }) => syncTimes.p99Ms),
      },
    };
  }
}

/** Two decimals keep the JSON short. */
function rounded(value: number | undefined): number | null {
  return value === undefined ? null : Math.round(value * 100) / 100;
}

import type { ClusterLoad, LoadOptions } from "../../../client/reports.ts";
import { present } from "../../../core/base/assert.ts";
import { LOAD_GROUPINGS, type Traffic } from "../../../core/base/load-report.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { formatTable, withShortCells } from "../../../system/text/table.ts";
import { formatBytes } from "../../../tools/monitor/status-table.ts";
import type { LiveSubject } from "./live-view.ts";

/** The `kvadm top --by` view, which breaks down cluster load by source. */
export class LoadView implements LiveSubject {
  readonly keys = "b by  s sort";
  readonly periodMs: number;
  readonly #ask: (wanted: LoadOptions) => Promise<ClusterLoad>;
  #wanted: LoadOptions;
  /** The last response and its query, because a key press may have changed `#wanted` since. */
  #shown: { readonly wanted: LoadOptions; readonly load: ClusterLoad } | undefined;

  constructor(ask: (wanted: LoadOptions) => Promise<ClusterLoad>, wanted: LoadOptions, periodMs: number) {
    this.#ask = ask;
    this.#wanted = wanted;
    this.periodMs = periodMs;
  }

  async look(): Promise<void> {
    const wanted = this.#wanted;
    this.#shown = { wanted, load: await this.#ask(wanted) };
  }

  text(columns: number): string {
    const { wanted, load } = present(this.#shown, "a view is shown after its first look");
    return loadText(load, wanted, columns);
  }

  onKey(key: string): void {
    const { by, sort } = this.#wanted;
    if (key === "b")
      this.#wanted = { ...this.#wanted, by: LOAD_GROUPINGS[LOAD_GROUPINGS.indexOf(by) + 1] ?? "principal" };
    if (key === "s") this.#wanted = { ...this.#wanted, sort: sort === "bytes" ? "requests" : "bytes" };
  }
}

export function loadText(load: ClusterLoad, { by, sort = "requests" }: LoadOptions, columns: number): string {
  const { rows, total, isEstimate, silent } = load;
  const weight = ({ reads, writes, bytes }: Traffic): number => (sort === "bytes" ? bytes : reads + writes);
  const cells = (name: string, usage: Traffic): readonly string[] => [
    name,
    rateText(usage.reads),
    rateText(usage.writes),
    formatBytes(Math.round(usage.bytes)),
    `${Math.round((100 * weight(usage)) / (weight(total) || 1))}%`,
  ];
  const header = [by.toUpperCase(), "READ/S", "WRITE/S", "BYTES/S", "SHARE"];
  const lines = [...rows.map((row) => cells(showKey(row.name) || "(none)", row)), cells("(total)", total)];
  return [
    `the last 5 to 10 seconds, by ${sort}; ${isEstimate ? "estimated from a sample" : "counted exactly"}\n`,
    silent.length === 0 ? "" : `excluding ${silent.join(", ")}: no answer\n`,
    `\n${formatTable(header, withShortCells(header, lines, { column: 0, columns }), columns)}`,
  ].join("");
}

function rateText(rate: number): string {
  return rate.toFixed(rate > 0 && rate < 10 ? 1 : 0);
}

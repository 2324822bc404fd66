import type { HistoryReport } from "../../../../core/wire/history-report.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";

const MINUTE_MS = 60_000;

/** A node's disk usage after compaction. */
export interface NodeSpace {
  readonly node: string;
  readonly freedBytes: number;
  readonly diskBytes: number;
  readonly dataBytes: number;
  readonly logBytes: number;
  /** Summed over the node's groups. */
  readonly history: Omit<HistoryReport, "heldAbove">;
}

/** Reports how much space a compaction freed, how much is still used, and how to free the part used by history. */
export function summaryOf(nodes: readonly NodeSpace[], { isDry, isAllHistory }: Asked): string {
  const [largest] = nodes.toSorted((left, right) => right.diskBytes - left.diskBytes);
  if (largest === undefined) return "";
  const { node, diskBytes, dataBytes, logBytes, history } = largest;
  const freed = nodes.reduce((sum, { freedBytes }) => sum + freedBytes, 0);
  const parts = [
    [dataBytes, "data"],
    [history.bytes, "history: deleted and overwritten values, for undo and watches"],
    [logBytes, "log"],
    [Math.max(0, diskBytes - dataBytes - history.bytes - logBytes), "snapshot, journal and free pages"],
  ] as const;
  const [where, who] = nodes.length > 1 ? [` on ${nodes.length} nodes`, `The largest, ${node},`] : ["", node];
  const lines = [
    `${isDry ? "It would free at least" : "Freed"} ${formatBytes(freed)}${where}. ${who} uses ${formatBytes(diskBytes)}, of which about`,
    ...parts.map(([bytes, what]) => `${formatBytes(bytes).padStart(10)}  ${what}`),
  ];
  if (freed === 0 && !isDry) lines.push("No file had enough free pages to shrink. New writes reuse them.");
  if (history.bytes > 0 && !isAllHistory)
    lines.push(endOf(history), "To free it sooner, and give up undo: kvadm compact --history now");
  return `\n${lines.join("\n")}\n`;
}

interface Asked {
  readonly isDry: boolean;
  readonly isAllHistory: boolean;
}

function endOf({ agedInMs, waitsForEtcd }: NodeSpace["history"]): string {
  const within = `within ${showDuration(Math.max(1, Math.ceil(agedInMs / MINUTE_MS)) * MINUTE_MS)}`;
  return waitsForEtcd
    ? `The history is discarded ${within} if an etcd client compacts it, and otherwise\nwhen space is short.`
    : `The history expires automatically ${within}.`;
}

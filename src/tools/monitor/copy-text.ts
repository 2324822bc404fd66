import { defragmentationOf } from "../../core/wire/disk-metrics.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { showDuration } from "../../system/text/duration.ts";
import type { PolledCopy } from "./poll.ts";
import { formatBytes } from "./status-table.ts";

/** Undefined until the rate is known. */
export function copyLeftMs({ sentBytes, totalBytes, bytesPerSecond }: PolledCopy): number | undefined {
  return bytesPerSecond === 0 ? undefined : 1000 * Math.ceil((totalBytes - sentBytes) / bytesPerSecond);
}

/** Follows the member's name in a sentence. */
export function copyText(copy: PolledCopy): string {
  const { from, sentBytes, totalBytes, bytesPerSecond } = copy;
  const percent = Math.floor((100 * sentBytes) / Math.max(1, totalBytes));
  const leftMs = copyLeftMs(copy);
  const pace = leftMs ? `, ${formatBytes(bytesPerSecond)}/s, ${showDuration(leftMs)} left` : "";
  return `is copying the data from ${from} (${percent}% of ${formatBytes(totalBytes)}${pace})`;
}

/** Describes a node that is defragmenting. Undefined if it is not. */
export function defragmentText(status: NodeStatus): string | undefined {
  const { phase, copiedBytes, totalBytes } = defragmentationOf(status);
  if (phase === "idle") return undefined;
  if (phase === "waiting") return `${status.name} is waiting for its turn to defragment`;
  const step =
    totalBytes === 0
      ? "it is deleting old rows"
      : `it has copied ${formatBytes(copiedBytes)} of about ${formatBytes(totalBytes)}`;
  return `${status.name} is defragmenting: ${step}`;
}

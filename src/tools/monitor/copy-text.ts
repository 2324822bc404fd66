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

import type { MetricEntry } from "../../../core/base/metrics.ts";
import type { Space } from "../space/space.ts";

/** The status reports the free disk space as it was at these ages. */
const SPACE_AGES_MS = { hour: 3_600_000, day: 24 * 3_600_000 } as const;

/** The free space now and earlier, which shows how fast the disk fills. Empty before the first check. */
export function diskMetrics(space: Pick<Space, "seen" | "freeBefore">): readonly MetricEntry[] {
  const { seen } = space;
  if (seen === undefined) return [];
  const past = (["hour", "day"] as const).flatMap((name) => {
    const { freeBytes, ageMs } = space.freeBefore(SPACE_AGES_MS[name]) ?? {
      freeBytes: seen.freeBytes,
      ageMs: 0,
    };
    return [[`disk_free_${name}_bytes`, freeBytes] as const, [`disk_free_${name}_age_ms`, ageMs] as const];
  });
  return [
    ["disk_free_bytes", seen.freeBytes],
    ["disk_total_bytes", seen.totalBytes],
    ["disk_reserve_bytes", seen.reserveBytes],
    ...past,
  ];
}

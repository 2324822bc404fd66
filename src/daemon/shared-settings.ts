import type { NodeKeys } from "../node/access/node-keys.ts";
import type { Config } from "../settings/config.ts";
import type { HttpConfig } from "../settings/http-config.ts";
import { showDuration } from "../text/duration.ts";

/** The settings that should be equal on all members, normalised so that `60m` equals `1h`. */
export function sharedSettings(
  { history, tail, snapshotPeriod, space }: Config,
  { keys, http }: { readonly keys: NodeKeys | undefined; readonly http: HttpConfig | undefined },
) {
  return new Map([
    ["security", keys === undefined ? "plain" : "encrypted"],
    ["history.age", showDuration(history.ageMs)],
    ["history.revisions", `${history.revisions}`],
    ["tail.slots", `${tail.slots}`],
    ["tail.bytes", `${tail.bytes}`],
    ["snapshot.slots", `${snapshotPeriod.slots}`],
    ["snapshot.bytes", `${snapshotPeriod.bytes}`],
    ["disk.reserve", `${space.reserveBytes ?? "default"}`],
    ["disk.quota", `${space.quotaBytes ?? "none"}`],
    ["http", http === undefined ? "off" : "on"],
    ["http.auth", http?.auth ?? "off"],
  ]);
}

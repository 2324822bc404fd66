// Finds the default restore point: the state just before the deletion.

import { misuse } from "../../../client/arguments/misuse.ts";
import type { Revisions } from "../../../client/options.ts";
import { present } from "../../../core/base/assert.ts";
import { failure, KvdError } from "../../../core/base/errors.ts";
import { hinted } from "../../../core/base/program-error.ts";
import type { OldState, Taker } from "../../history/writes.ts";
import { fullLabelOf, hasContents, isTransient, type ObjectName, pathOf, VOLUMES } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { objectIn } from "../objects/stored-object.ts";
import { BURST_MS, type Burst, BurstSearch, isAlive } from "./burst.ts";
import { type Past, reachText, unlessCompacted, visitWrites } from "./history.ts";
import { type Cluster, keyOf, nameOf, recordOf } from "./registry.ts";
import { type Scope, scopeOfTargets } from "./scope.ts";

/** The state just before a write. Without a revision, uses the time, or else the backup's latest state. */
export interface PointInTime {
  readonly revision?: number | undefined;
  readonly timeMs?: number | undefined;
}

/** The write that began a deletion. */
interface Deletion extends PointInTime {
  /** The revision of the object's previous write. */
  readonly livedAt?: number | undefined;
}

export interface Search extends Past {
  /** Searches only the user-specified backup. */
  readonly skipsHistory?: boolean;
}

/**
 * Divides a scope into parts that can each be restored from a single point in time, in restore order. Throws `bad_request`
 * if it finds no deletion.
 */
export async function deletionsOf(
  cluster: Cluster,
  scope: Scope,
  search: Search,
): Promise<readonly (readonly [Scope, PointInTime])[]> {
  if (scope.targets.length === 0) return [await lastBurst(cluster, scope, search)];
  const found = new Map<ObjectName, Deletion>();
  for (const target of search.skipsHistory ? [] : scope.targets) {
    const deletion = await lastDeletion(cluster, target);
    if (deletion !== undefined) found.set(target, deletion);
  }
  const older = scope.targets.filter((target) => !found.has(target));
  for (const [target, deletion] of await deletionsInBackup(cluster, older, search))
    found.set(target, deletion);
  const groups: { readonly first: Deletion; readonly targets: ObjectName[] }[] = [];
  const revisionOf = ({ revision = 0 }: Deletion): number => revision;
  for (const [target, deletion] of [...found].sort(
    ([, left], [, right]) => revisionOf(left) - revisionOf(right),
  )) {
    const group = groups.at(-1);
    const isSoon = (deletion.timeMs ?? 0) - (group?.first.timeMs ?? 0) <= BURST_MS;
    if (group && isSoon && (deletion.livedAt ?? -1) < revisionOf(group.first)) group.targets.push(target);
    else groups.push({ first: deletion, targets: [target] });
  }
  // An object needs its namespace and definition, and a volume needs its claim.
  const rankOf = ({ targets }: (typeof groups)[number]): number =>
    targets.some(hasContents) ? -1 : Number(targets.some(({ resource }) => resource === VOLUMES));
  return groups
    .toReversed()
    .sort((left, right) => rankOf(left) - rankOf(right))
    .map(({ first, targets }) => [scopeOfTargets(targets), first]);
}

/** The start of an object's last deletion below the revision `before`, if the history has the state before it. */
export async function lastDeletion(
  cluster: Cluster,
  target: ObjectName,
  before = Number.POSITIVE_INFINITY,
): Promise<Deletion | undefined> {
  const { client, signal } = cluster;
  const key = keyOf(cluster, target);
  let first: PointInTime | undefined;
  for await (const change of client.history(key, { signal })) {
    if (change.revision >= before) continue;
    const value = change.kind === "put" ? change.record.value : undefined;
    refuseUnreadable(target, value);
    if (!isAlive(target, value)) first = { revision: change.revision, timeMs: change.time?.getTime() };
    else if (first !== undefined) return { ...first, livedAt: change.revision };
  }
  if (first?.revision === undefined) return undefined;
  const { record } =
    (await client.get(key, { revision: first.revision - 1, signal }).catch(unlessCompacted)) ?? {};
  refuseUnreadable(target, record?.value);
  return isAlive(target, record?.value) ? { ...first, livedAt: record?.modRevision } : undefined;
}

function refuseUnreadable(target: ObjectName, value: Uint8Array | undefined): void {
  if (value === undefined || !hasContents(target) || objectIn({ value })) return;
  const message = `kvd cannot read ${visible(fullLabelOf(target))}, so it cannot determine when its deletion began; specify a time`;
  throw hinted("pointInTime", misuse(message));
}

async function deletionsInBackup(
  cluster: Cluster,
  targets: readonly ObjectName[],
  search: Search,
): Promise<ReadonlyMap<ObjectName, Deletion>> {
  const { backup, first, skipsHistory } = search;
  const gone = new Set<ObjectName>();
  for (const target of targets)
    if (!isAlive(target, (await recordOf(cluster, target))?.value)) gone.add(target);
  // If the object exists, the user is unlikely to mean an old deletion, unless they specified the backup.
  const sought = targets.filter((target) => gone.has(target) || skipsHistory);
  const byPath = new Map(sought.map((target) => [pathOf(target), target]));
  const targetAt = (key: Uint8Array) =>
    byPath.get(pathOf(nameOf(cluster, key) ?? { resource: "", namespace: undefined, name: "" }));
  const found = new Map<ObjectName, Deletion>();
  const livedAt = new Map<ObjectName, number>();
  const canSearch = typeof backup !== "string" && (first > 1 || skipsHistory);
  // Search one full backup at a time, newest first, because the deletion is usually recent.
  let untilMs = Number.POSITIVE_INFINITY;
  for (const sinceMs of canSearch ? backup.copiesMs.toReversed() : []) {
    const missing = new Set<ObjectName | undefined>(sought.filter((target) => !found.has(target)));
    if (missing.size === 0 || typeof backup === "string") break;
    const window = { sinceMs, untilMs, wants: (key: Uint8Array) => missing.has(targetAt(key)) };
    await backup.visit(cluster, window, async (writes) => {
      for (const { key, revision, time, value, previous } of writes) {
        const target = present(targetAt(key), "only targets are wanted");
        refuseUnreadable(target, value ?? previous);
        if (isAlive(target, value)) livedAt.set(target, Math.max(revision, livedAt.get(target) ?? 0));
        else if (isAlive(target, previous))
          found.set(target, { revision, timeMs: time?.getTime(), livedAt: livedAt.get(target) });
      }
    });
    untilMs = sinceMs - 1;
  }
  for (const target of targets) {
    const isBack = (livedAt.get(target) ?? 0) > (found.get(target)?.revision ?? -1);
    // The deletion may be more recent than the backup.
    const isLater =
      canSearch &&
      (skipsHistory || backup.next < first) &&
      isBack &&
      (gone.has(target) || !found.has(target));
    if (isLater && byPath.has(pathOf(target))) found.set(target, {});
    if (found.has(target)) continue;
    const problem = `there is no deletion of ${visible(fullLabelOf(target))}: ${reachText(search)}`;
    if (!gone.has(target)) throw hinted("rollBack", misuse(`${problem}; it exists`));
    const advice = `check its name and namespace, or specify ${canSearch ? "a time" : "a backup"}`;
    throw hinted(canSearch ? "pointInTime" : "backup", misuse(`${problem}; ${advice}`));
  }
  return found;
}

/** The start of the last command that deleted objects of the scope. */
async function lastBurst(
  cluster: Cluster,
  scope: Scope,
  search: Search,
): Promise<readonly [Scope, PointInTime]> {
  const wants = (key: Uint8Array): boolean => {
    const name = nameOf(cluster, key);
    return (
      name !== undefined &&
      !isTransient(name.resource) &&
      (scope.namespace ?? name.namespace) === (name.namespace ?? scope.namespace)
    );
  };
  const lastOf = async (visit: (take: Taker) => Promise<void>): Promise<Burst | undefined> => {
    const bursts = new BurstSearch(scope);
    await visit(async (writes) => {
      for (const write of writes)
        bursts.see(present(nameOf(cluster, write.key), "only objects are wanted"), write);
    });
    return bursts.last;
  };
  const { backup, skipsHistory } = search;
  const window = { sinceMs: 0, wants };
  const hasBackup = typeof backup !== "string";
  let burst = await lastOf((take) =>
    skipsHistory && hasBackup
      ? backup.visit(cluster, window, take)
      : visitWrites(cluster, { ...search, backup: "" }, window, take),
  );
  if ((burst === undefined || burst.isCut) && hasBackup && !skipsHistory)
    burst = await lastOf((take) => visitWrites(cluster, search, window, take));
  if (burst?.isUnsure) {
    const problem =
      "its record is encrypted, so kvd cannot determine whether a hook had started the uninstall";
    const risk = `${scope.label}: ${problem}; if helm status says uninstalling, run helm rollback with the last revision`;
    return [{ ...scope, risk }, burst.start];
  }
  if (burst !== undefined || skipsHistory) return [scope, burst?.start ?? {}];
  throw hinted("anyState", misuse(`there is no deletion of ${scope.label}: ${reachText(search)}`));
}

/** The state at a point in time: from the history if retained, otherwise from the backup. */
export async function stateAt(
  cluster: Cluster,
  search: Search,
  { revision, timeMs }: PointInTime,
): Promise<OldState> {
  const { client, root, signal } = cluster;
  const { backup, first, skipsHistory } = search;
  const inHistory = async (): Promise<Revisions | undefined> => {
    if (revision !== undefined) return revision >= first ? revision - 1 : undefined;
    if (timeMs === undefined) return undefined;
    return client.revisions({ prefix: root, at: new Date(timeMs), signal }).catch(unlessCompacted);
  };
  const from = skipsHistory ? undefined : await inHistory();
  if (from !== undefined) return { from, close: async () => undefined };
  if (typeof backup !== "string")
    return backup.stateAt(cluster, timeMs !== undefined && revision !== undefined ? timeMs - 1 : timeMs);
  const message = `that point in time is too old: ${reachText(search)}; specify a backup`;
  throw hinted("backup", new KvdError({ ...failure("compacted", "not_applied", message), oldest: first }));
}

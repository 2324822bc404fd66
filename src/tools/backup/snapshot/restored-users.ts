// Node files name a first admin, whose key the cluster's first batch installs. That lets in an operator who has lost every key.
// But a key of the lost cluster may have been revoked, rotated or demoted there, so a restore leaves it out of the node's
// secrets, and the snapshot alone decides what it may do. Each node decides from the same snapshot, so all agree.

import { equalBytes } from "../../../core/base/bytes.ts";
import { shareLineage } from "../../../core/base/lineage.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { isKeyless } from "../../../core/base/verifier.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import { isUnrestricted } from "../../../core/kv/access/principal.ts";
import { Principals, type ReadonlyPrincipals } from "../../../core/kv/access/principals.ts";
import type { AuditEntry } from "../../../core/kv/audit/entry.ts";
import { AuditTrail } from "../../../core/kv/audit/trail.ts";
import { installationsIn, withdrawalsIn } from "../../../core/kv/audit/withdrawals.ts";
import type { PrincipalRow } from "../../../core/kv/state.ts";
import type { KeyOrigin } from "../../../node/settings/node-file.ts";
import { visibleRow } from "../../../node/storage/format/visible-row.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import type { InitialState } from "../../../node/storage/state/initial-state.ts";

/** The first admin of a set of node files. */
export interface FirstAdmin {
  readonly id: string;
  readonly verifier: Uint8Array;
  readonly origin: KeyOrigin | undefined;
  /** The cluster id in the files. */
  readonly clusterId: Uint8Array;
}

/** What a snapshot records about its users. */
export interface SnapshotUsers {
  readonly principals: ReadonlyPrincipals;
  readonly trail: readonly AuditEntry[];
  /** Absent for an etcd snapshot. */
  readonly manifest?: Pick<SnapshotManifest, "clusterId" | "membership">;
}

/** `installed`: the key becomes an admin's. `kept`: it is one in the snapshot. `withheld`: it is not, and gains nothing. */
export type KeyOutcome = "installed" | "kept" | "withheld";

export function keyOutcomeOf(admin: FirstAdmin, users: SnapshotUsers): KeyOutcome {
  const namesake = users.principals.get(admin.id);
  if (namesake !== undefined && equalBytes(namesake.verifier, admin.verifier))
    return isUnrestricted(namesake) ? "kept" : "withheld";
  return mayInstall(admin, users) ? "installed" : "withheld";
}

function mayInstall(
  { id, verifier, origin, clusterId }: FirstAdmin,
  { principals, trail, manifest }: SnapshotUsers,
): boolean {
  const installed = installationsIn(trail);
  // These very files have already created the lost cluster, or one of its ancestors.
  if (installed.includes(keyTagOf(verifier)) || (manifest && shareLineage(clusterId, manifest.clusterId)))
    return false;
  if (origin === "generated") return true;
  const { ids, isComplete } = withdrawalsIn(trail);
  if (ids.includes(id) || installed.length > 0 || !isComplete) return false;
  const namesake = principals.get(id);
  const hadAdmin =
    manifest?.membership.members.some(({ key }) => key !== undefined) ||
    trail.some(({ detail }) => detail.startsWith(`created ${id},`));
  if (namesake === undefined && hadAdmin) return false;
  // No key of that name was ever withdrawn, so one of unknown origin is not a former one.
  if (origin === undefined) return true;
  // An etcd snapshot has its admins without their keys, and one from before encryption may have no admin at all.
  return namesake === undefined
    ? adminsIn(principals).length === 0
    : isUnrestricted(namesake) && isKeyless(namesake.verifier);
}

export function adminsIn(principals: ReadonlyPrincipals): readonly string[] {
  return principals.entries().flatMap(([id, principal]) => (isUnrestricted(principal) ? id : []));
}

export function usersOfEtcd(rows: readonly PrincipalRow[]): SnapshotUsers {
  const stored = rows.flatMap(({ id, principal }) => (principal ? { id, principal } : []));
  return { principals: new Principals(stored), trail: [] };
}

/** Collects the users while `state` is read, because a snapshot can be read only once. */
export function collectUsers(
  source: InitialState,
  manifest: SnapshotManifest,
  crypto: Crypto,
): { readonly state: InitialState; users(): SnapshotUsers } {
  const principals = new Principals([]);
  const audit = new Map<number, Uint8Array | undefined>();
  async function* rows() {
    for await (const page of source.rows()) {
      for (const stored of page.filter(({ table }) => table === "principals" || table === "audit")) {
        // A view would keep its whole chunk in memory.
        const row = visibleRow(crypto, manifest.machine, {
          ...stored,
          value: stored.value && new Uint8Array(stored.value),
        });
        if (row.table === "principals") principals.set(row.id, row.principal);
        if (row.table === "audit") audit.set(row.id, row.body);
      }
      yield page;
    }
  }
  const users = (): SnapshotUsers => {
    const entries = [...audit].flatMap(([id, body]) => (body ? { id, body } : []));
    const trail = new AuditTrail(entries.sort((left, right) => left.id - right.id)).newestFirst();
    return { principals, trail, manifest };
  };
  return { state: { mark: source.mark, rows }, users };
}

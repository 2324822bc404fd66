// Node files name a first admin, whose key the cluster's first batch installs. That lets in an operator who has lost every key.
// But a key of the lost cluster may be older or newer than the snapshot, and either key may have leaked. The newer one wins.
// Keys carry no date, so where the audit trail does not prove their order, the operator decides.

import { equalBytes } from "../../../core/base/bytes.ts";
import { shareLineage } from "../../../core/base/lineage.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { formatOfVerifier, isKeyless } from "../../../core/base/verifier.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import { isPermanentAdmin, isUnrestricted } from "../../../core/kv/access/principal.ts";
import { Principals, type ReadonlyPrincipals } from "../../../core/kv/access/principals.ts";
import type { AuditEntry } from "../../../core/kv/audit/entry.ts";
import { AuditTrail } from "../../../core/kv/audit/trail.ts";
import { installationsIn, withdrawalsIn } from "../../../core/kv/audit/withdrawals.ts";
import { hasSkipped } from "../../../core/kv/operations/advance-revision.ts";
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
  /** Newest first. */
  readonly trail: readonly AuditEntry[];
  /** Absent for an etcd snapshot. */
  readonly manifest?: Pick<SnapshotManifest, "clusterId" | "membership" | "machine">;
}

/** `installed`: the key becomes an admin's. `kept`: it is one in the snapshot. `withheld`: it is not, and gains nothing. */
export type KeyOutcome = "installed" | "kept" | "withheld";

/** The operator's decision, which overrides the evidence. */
export const KEY_CHOICES = ["install", "withhold"] as const;
export type KeyChoice = (typeof KEY_CHOICES)[number];

/** Undefined if the restore must stop: the order of the keys is unknown, or the cluster would have no admin. */
export function keyOutcomeOf(
  admin: FirstAdmin,
  users: SnapshotUsers,
  choice?: KeyChoice,
): KeyOutcome | undefined {
  const namesake = users.principals.get(admin.id);
  if (namesake && equalBytes(namesake.verifier, admin.verifier) && isPermanentAdmin(namesake)) return "kept";
  const decision = choice ?? decide(admin, users);
  if (decision === "install") return "installed";
  return decision === "withhold" && adminsIn(users.principals).length > 0 ? "withheld" : undefined;
}

function decide(admin: FirstAdmin, users: SnapshotUsers): KeyChoice | undefined {
  if (isKnown(admin, users)) return "withhold";
  if (admin.origin === "generated" || isNewer(admin, users)) return "install";
  return isDismissed(admin.id, users) ? "withhold" : undefined;
}

/** Whether the lost cluster, or one of its ancestors, already had this very key. */
function isKnown(
  { id, verifier, clusterId }: FirstAdmin,
  { principals, trail, manifest }: SnapshotUsers,
): boolean {
  const namesake = principals.get(id);
  return (
    [namesake, namesake?.former].some((one) => one && equalBytes(one.verifier, verifier)) ||
    installationsIn(trail).includes(keyTagOf(verifier)) ||
    (manifest !== undefined && shareLineage(clusterId, manifest.clusterId))
  );
}

/** A key that the snapshot lacks is newer if no key of that user was ever withdrawn. */
function isNewer({ id, origin }: FirstAdmin, { principals, trail, manifest }: SnapshotUsers): boolean {
  const { ids, isComplete } = withdrawalsIn(trail);
  if (ids.includes(id) || installationsIn(trail).length > 0 || !isComplete) return false;
  const namesake = principals.get(id);
  const creations = changesOf(id, trail).filter((change) => change === "created").length;
  // `--without-revoked` removes a user and leaves no entry.
  if (creations > (namesake ? 1 : 0)) return false;
  if (!namesake && manifest?.membership.members.some(({ key }) => key !== undefined)) return false;
  if (origin === undefined) return true;
  if (!namesake) return adminsIn(principals).length === 0;
  // Before 0.10.0, a restore replaced the admin's key and left no entry.
  if (manifest && hasSkipped(manifest.machine.revision) && !isKeyless(namesake.verifier)) return false;
  // A format 1 key may have been rotated before the cluster had an audit trail.
  return isUnrestricted(namesake) && formatOfVerifier(namesake.verifier) === 2;
}

/** Whether the user itself was demoted or revoked, so that no key of it belongs to an admin. */
function isDismissed(id: string, { principals, trail }: SnapshotUsers): boolean {
  const namesake = principals.get(id);
  if (namesake) return !isUnrestricted(namesake);
  return changesOf(id, trail).find((change) => change === "revoked" || change === "created") === "revoked";
}

function changesOf(id: string, trail: readonly AuditEntry[]): readonly string[] {
  return trail.flatMap(({ fact }) => (fact?.kind === "principal" && fact.id === id ? fact.change : []));
}

export function adminsIn(principals: ReadonlyPrincipals): readonly string[] {
  return principals.entries().flatMap(([id, principal]) => (isPermanentAdmin(principal) ? id : []));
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

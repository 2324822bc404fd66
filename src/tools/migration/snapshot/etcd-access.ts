import { createHash } from "node:crypto";
import { isKeyless } from "../../../core/base/verifier.ts";
import type { StoredPrincipal } from "../../../core/kv/access/principals.ts";
import type { AuditEntry } from "../../../core/kv/audit/entry.ts";
import { withdrawalsIn } from "../../../core/kv/audit/withdrawals.ts";
import type { PrincipalRow } from "../../../core/kv/state.ts";
import { isBackupPrincipal } from "../../../core/kv/watched-backups.ts";
import { FIRST_ADMIN } from "../../../node/settings/cluster-secrets.ts";
import { type AuthStore, authStoreOf } from "../../../system/etcd-protocol/auth-store.ts";

/** A difference in how etcd and kvd treat users. The kind is machine-readable, and the text is human-readable. */
export interface AccessFinding {
  /**
   * `unchecked`: etcd will check no permissions. `withdrawn`: it may admit a certificate that kvd refuses.
   * `keyless`: it will reject users that have only a key.
   */
  readonly kind: "unchecked" | "withdrawn" | "keyless" | "advice";
  readonly text: string;
}

/** A cluster's users and roles, as etcd would get them. */
export interface EtcdAccess {
  readonly auth: AuthStore;
  /** The principals that have a kvd access key, which etcd cannot store. */
  readonly keyed: readonly string[];
  readonly findings: readonly AccessFinding[];
}

/** A later row replaces an earlier one with its id. `trail` is the whole audit trail. */
export function etcdAccessOf(rows: readonly PrincipalRow[], trail: readonly AuditEntry[]): EtcdAccess {
  const all = [...new Map(rows.map(({ id, principal }) => [id, principal]))].flatMap(([id, principal]) =>
    principal ? { id, principal } : [],
  );
  // The nodes' backup principals are only for kvd. In etcd they would be users who can read everything.
  const moved = all.filter(({ id, principal }) => !isBackupPrincipal(id) || principal.role !== "backup");
  const hasKey = ({ principal }: StoredPrincipal): boolean => !isKeyless(principal.verifier);
  const auth = authStoreOf(moved);
  const findings = [...changedChecks(auth), ...(all.some(hasKey) ? [withdrawn(auth, trail)] : [])];
  return { auth, keyed: moved.filter(hasKey).map(({ id }) => id), findings };
}

/** Equal for equal users, passwords, roles and permissions, however many changes have led to them. Journals store it. */
export function accessDigest({ auth, keyed }: Pick<EtcdAccess, "auth" | "keyed">): string {
  const users = auth.users.map(({ name, passwordHash, roles }) => [name, passwordHash, roles]);
  const roles = auth.roles.map(({ name, permissions }) => [
    name,
    permissions.map(({ permType, key, rangeEnd }) => [permType, key.toHex(), rangeEnd.toHex()]),
  ]);
  return createHash("sha256")
    .update(JSON.stringify([auth.isEnabled, users, roles, keyed.toSorted()]))
    .digest("hex");
}

function* changedChecks({ isEnabled, users }: AuthStore): Iterable<AccessFinding> {
  if (!isEnabled && users.length > 0)
    yield {
      kind: "unchecked",
      text: "etcd will not check the users' passwords and permissions until you run etcdctl auth enable",
    };
  // Every encrypted cluster has the initial admin, whose key is meant for kvadm.
  const names = users
    .filter((user) => user.passwordHash === "" && user.name !== FIRST_ADMIN)
    .map(({ name }) => name);
  if (names.length > 0)
    yield {
      kind: "keyless",
      text:
        `etcd cannot check kvd's keys, so these users will need a certificate: ${names.join(", ")}; ` +
        "to let one log in with a password, run kvadm key update ID --password-file FILE, and save again",
    };
}

/** kvadm keeps no list of the certificates that it has issued, so it cannot write a revocation list. */
function withdrawn({ isEnabled, users }: AuthStore, trail: readonly AuditEntry[]): AccessFinding {
  const { ids, isComplete } = withdrawalsIn(trail);
  const names = ids.filter(
    (id) => !isBackupPrincipal(id) && (!isEnabled || users.some(({ name }) => name === id)),
  );
  const risks = [
    ...(names.length > 0 ? [`etcd would accept any previous certificate of ${names.join(", ")}`] : []),
    ...(isComplete ? [] : ["the audit trail has dropped entries that may have listed some"]),
  ];
  const outcome = risks.join(", and ") || "the audit trail shows none";
  return {
    kind: risks.length > 0 ? "withdrawn" : "advice",
    text:
      `etcd reads only a certificate's name, so it cannot detect one invalidated by kvadm key rotate or revoke: ${outcome}; ` +
      "list such certificates, and those of tls.crl, in etcd's --client-crl-file, or give etcd and its clients a new CA",
  };
}

import { EMPTY_BYTES, ownedBytes } from "../../base/bytes.ts";
import { CLUSTER_0_14, CLUSTER_FLOOR } from "../../base/cluster-version.ts";
import { type Failure, failure } from "../../base/errors.ts";
import { GRANTS_BYTES_MAX, PRINCIPALS_MAX } from "../../base/limits.ts";
import { type AccessChange, accessChangeProblem, accessChangeText } from "../access/access-change.ts";
import { intervalText } from "../access/grants.ts";
import { extended, isUnrestricted, ownGrants, type Principal, ROOT } from "../access/principal.ts";
import type { Principals } from "../access/principals.ts";
import { field } from "../arguments/fields.ts";
import { badRequest, invalidTtlReason } from "../arguments/invalid-reasons.ts";
import type { Draft } from "../draft.ts";
import { isSameInterval } from "../key-record.ts";
import { operation } from "./operation.ts";
import { addPrincipal, countAccessChange, principalNotFound } from "./principal.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

type ChangeOf<Kind> = Extract<AccessChange, { kind: Kind }>;

/** Overhead of a grant or role assignment toward GRANTS_BYTES_MAX, excluding its keys or name. */
const ENTRY_BYTES = 32;

/** Changes a principal's permissions or password, or a named role. Does not increment the revision. */
export const changeAccess = operation({
  kind: "change-access",
  type: 31,
  admission: "exempt",
  fields: { change: field("accessChange", 1, "change of access") },
  result: {},
  invalidReason({ change }) {
    const problem = accessChangeProblem(change);
    if (problem !== undefined) return badRequest(problem);
    return "ttlMs" in change ? invalidTtlReason(change.ttlMs) : undefined;
  },
  versionNeeded: ({ change }) => (change.kind === "add-expiring-principal" ? CLUSTER_0_14 : CLUSTER_FLOOR),
  access: () => "admin",
  // Permissions can be revoked even while the disk is full.
  needsSpace: ({ change }) => addsRow(change),
  acts({ change }) {
    const isCreation = change.kind === "add-principal" || change.kind === "add-expiring-principal";
    const fact = isCreation ? ({ kind: "principal", change: "created", id: change.id } as const) : undefined;
    return [{ what: "key", detail: accessChangeText(change), ...(fact && { fact }) }];
  },
  valueCost: READS_NO_VALUE,
  apply({ change }, draft) {
    const isCounted = raisesAuthRevision(change, draft.principals);
    const failed = limitFailure(change, draft.principals) ?? make(change, draft);
    if (failed !== undefined) return { kind: "failure", failure: failed };
    if (isCounted) countAccessChange(draft);
    return { kind: "result", result: { kind: "change-access", revision: draft.revision } };
  },
});

/** etcd does not increment it for `auth enable`, or when granting a role that the user already has. */
function raisesAuthRevision(change: AccessChange, principals: Principals): boolean {
  if (change.kind === "set-auth") return !change.isEnabled;
  const present = change.kind === "give-role" && principals.get(change.id);
  return !(
    present && (change.name === ROOT ? isUnrestricted(present) : present.roles?.includes(change.name))
  );
}

function make(change: AccessChange, draft: Draft): Failure | undefined {
  const { principals } = draft;
  if (change.kind === "set-auth") return void principals.setAuth(change.isEnabled);
  if ("verifier" in change) return addPrincipal(change, draft);
  if (!("id" in change)) return changeRole(change, principals);
  const present = principals.get(change.id);
  const changed = present ? changedPrincipal(change, present, principals) : principalNotFound(change.id);
  return "code" in changed ? changed : void principals.set(change.id, changed);
}

function changedPrincipal(
  change: ChangeOf<"set-rights" | "set-password" | "give-role" | "take-role">,
  present: Principal,
  principals: Principals,
): Principal | Failure {
  if (change.kind === "set-password") return extended(present, change);
  if (change.kind === "set-rights")
    return extended({ ...present, role: change.role, prefix: ownedBytes(change.prefix) }, change);
  const { id, name } = change;
  const others = (present.roles ?? []).filter((other) => other !== name);
  if (change.kind === "take-role") {
    if (name === ROOT && isUnrestricted(present)) return { ...present, role: "none" };
    if (present.roles?.includes(name)) return extended(present, { roles: others });
    return failure("bad_value", "not_applied", `${id} does not have this role`);
  }
  if (name !== ROOT)
    return principals.role(name)
      ? extended(present, { roles: [...others, name].sort() })
      : roleNotFound(name);
  if (isUnrestricted(present)) return present;
  // Its key access is converted to a grant, which remains if the root role is later revoked.
  return extended({ ...present, role: "admin", prefix: EMPTY_BYTES }, { grants: ownGrants(present) });
}

function changeRole(
  change: ChangeOf<"add-role" | "delete-role" | "add-grant" | "delete-grant">,
  principals: Principals,
): Failure | undefined {
  const { name } = change;
  const grants = principals.role(name);
  if (change.kind === "add-role") {
    if (grants === undefined) return void principals.setRole(name, []);
    return failure("principal_exists", "not_applied", `the role ${name} already exists`);
  }
  if (grants === undefined) return roleNotFound(name);
  if (change.kind === "delete-role") {
    for (const [id, one] of principals.entries())
      if (one.roles?.includes(name))
        principals.set(id, extended(one, { roles: one.roles.filter((other) => other !== name) }));
    return void principals.setRole(name, undefined);
  }
  const interval = change.kind === "add-grant" ? change.grant : change;
  const others = grants.filter((grant) => !isSameInterval(grant, interval));
  if (change.kind === "add-grant") return void principals.setRole(name, [...others, change.grant]);
  if (others.length < grants.length) return void principals.setRole(name, others);
  return failure("bad_value", "not_applied", `the role ${name} has no grant for ${intervalText(change)}`);
}

export function addsRow({ kind }: AccessChange): boolean {
  return kind === "add-principal" || kind === "add-expiring-principal" || kind === "add-role";
}

function limitFailure(change: AccessChange, principals: Principals): Failure | undefined {
  if (addsRow(change) && principals.used >= PRINCIPALS_MAX)
    return badRequest(
      `the cluster has reached its limit of ${PRINCIPALS_MAX} principals and roles; remove unused ones`,
    );
  const added = addedBytes(change, principals);
  if (added <= 0 || grantedBytes(principals) + added <= GRANTS_BYTES_MAX) return undefined;
  return badRequest(
    `all grants together may take ${GRANTS_BYTES_MAX} bytes; remove unused ones, or grant prefixes instead of keys`,
  );
}

function addedBytes(change: AccessChange, principals: Principals): number {
  if (change.kind === "add-grant") return bytesOf({ grants: [change.grant] });
  if (change.kind === "give-role") return bytesOf({ roles: [change.name] });
  if (!("grants" in change)) return 0;
  return bytesOf(change) - bytesOf({ grants: principals.get(change.id)?.grants ?? [] });
}

function bytesOf({ grants = [], roles = [] }: Pick<Principal, "grants" | "roles">): number {
  const ofGrants = grants.reduce((sum, { start, end }) => sum + start.length + (end?.length ?? 0), 0);
  return ofGrants + roles.join("").length + ENTRY_BYTES * (grants.length + roles.length);
}

function roleNotFound(name: string): Failure {
  return failure("principal_not_found", "not_applied", `there is no role ${name.slice(0, 128)}`);
}

/** Total size of all principals and roles, as counted against GRANTS_BYTES_MAX. */
export function grantedBytes(principals: Principals): number {
  return principals.rows().reduce((sum, { principal }) => sum + bytesOf(principal), 0);
}

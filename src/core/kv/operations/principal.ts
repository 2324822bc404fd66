import { ownedBytes } from "../../base/bytes.ts";
import { hasRule } from "../../base/cluster-version.ts";
import { type Failure, failure } from "../../base/errors.ts";
import { KEY_BYTES_MAX, ROTATION_GRACE_MS_MAX, VERIFIER_BYTES } from "../../base/limits.ts";
import { rightsProblem, rightsText, userNameProblem } from "../access/access-change.ts";
import { extended, hasExpired, type Principal } from "../access/principal.ts";
import { type Field, field } from "../arguments/fields.ts";
import { badRequest, tooLarge } from "../arguments/invalid-reasons.ts";
import { withdrawalAct } from "../audit/withdrawals.ts";
import type { Draft } from "../draft.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

// These operations manage principals. They do not increment the revision.

/** Accepts typical certificate common names, and excludes characters that are special in headers or shells. */
const ID_PATTERN = /^(?=.{1,64}$)[\w-]+(?:[.@:][\w-]+)*$/;

export const principalCreate = operation({
  kind: "principal-create",
  type: 16,
  resultType: 11,
  admission: "exempt",
  fields: {
    id: principalId(1),
    role: field("role", 2, "role"),
    // The key prefix that the principal may access. Empty means all keys.
    prefix: field("bytes", 3, "prefix", invalidPrefixReason),
    verifier: verifier(4),
  },
  result: {},
  access: () => "admin",
  needsSpace: () => true,
  invalidReason({ role, prefix }) {
    const problem = rightsProblem({ role, prefix, grants: [] });
    return problem === undefined ? undefined : badRequest(problem);
  },
  acts: ({ id, role, prefix }) => [
    {
      what: "key",
      detail: `created ${id}, ${rightsText({ role, prefix, grants: [] })}`,
      fact: { kind: "principal", change: "created", id },
    },
  ],
  valueCost: READS_NO_VALUE,
  apply(operation, draft) {
    const failed = addPrincipal(operation, draft);
    if (failed !== undefined) return { kind: "failure", failure: failed };
    countAccessChange(draft);
    return { kind: "result", result: { kind: "principal-create", revision: draft.revision } };
  },
});

export function addPrincipal(
  wanted: Omit<Principal, "former"> & { readonly id: string; readonly ttlMs?: number },
  draft: Draft,
): Failure | undefined {
  const { id, role, prefix, verifier, ttlMs } = wanted;
  const { principals, serial, author, timeMs, leaderMs } = draft;
  if (principals.get(id) !== undefined) return exists(id);
  if (hasRule(draft.clusterVersion, "disowned-leases")) disownLeases(id, draft);
  const principal = { role, prefix: ownedBytes(prefix), verifier: ownedBytes(verifier), former: undefined };
  const optional = {
    ...(serial !== undefined && { serial }),
    ...(author.kind === "principal" &&
      hasRule(draft.clusterVersion, "key-creators") && { creator: author.id }),
    ...(ttlMs !== undefined && { expires: { timeMs: timeMs + ttlMs, wallMs: leaderMs + ttlMs } }),
  };
  principals.set(id, extended({ ...principal, ...optional }, wanted));
  return undefined;
}

/** Removes the principals that have expired, as a revocation would. */
export function expirePrincipals(draft: Draft): void {
  const { principals, audit, timeMs, leaderMs, wallMs } = draft;
  if (!hasExpired(principals.firstExpiry, timeMs, leaderMs)) return;
  for (const [id, { expires }] of principals.entries()) {
    if (!hasExpired(expires, timeMs, leaderMs)) continue;
    principals.set(id, undefined);
    countAccessChange(draft);
    audit.add({ ...withdrawalAct("expired", id), who: "", source: "", wallMs });
  }
}

export function countAccessChange({ principals, clusterVersion }: Draft): void {
  if (hasRule(clusterVersion, "access-revision")) principals.setRevision(principals.revision + 1);
}

/** Rotates a principal's secret. The old one stays valid for `graceMs` of cluster time. */
export const principalRotate = operation({
  kind: "principal-rotate",
  type: 17,
  resultType: 12,
  admission: "exempt",
  fields: {
    id: principalId(1),
    verifier: verifier(2),
    graceMs: field("count", 3, "grace", invalidGraceReason),
  },
  result: {},
  access: () => "admin",
  acts: ({ id }) => [withdrawalAct("rotated", id)],
  valueCost: READS_NO_VALUE,
  apply({ id, verifier, graceMs }, { principals, revision, timeMs }) {
    const present = principals.get(id);
    if (present === undefined) return { kind: "failure", failure: principalNotFound(id) };
    // A second rotation ends the grace period of the first, so at most two secrets are valid.
    const former = graceMs === 0 ? undefined : { verifier: present.verifier, untilMs: timeMs + graceMs };
    principals.set(id, { ...present, verifier: ownedBytes(verifier), former });
    return { kind: "result", result: { kind: "principal-rotate", revision } };
  },
});

export const principalRevoke = operation({
  kind: "principal-revoke",
  type: 18,
  resultType: 13,
  admission: "exempt",
  fields: {
    id: field("principalId", 1, "principal's id", (id) =>
      userNameProblem(id) === undefined ? undefined : invalidIdReason(id),
    ),
  },
  result: {},
  access: () => "admin",
  acts: ({ id }) => [withdrawalAct("revoked", id)],
  valueCost: READS_NO_VALUE,
  apply({ id }, draft) {
    const { principals, revision } = draft;
    if (principals.get(id) === undefined) return { kind: "failure", failure: principalNotFound(id) };
    principals.set(id, undefined);
    countAccessChange(draft);
    return { kind: "result", result: { kind: "principal-revoke", revision } };
  },
});

/** Clears the owner of leases left by a previous principal with this ID. Their keys remain until the leases end. */
function disownLeases(owner: string, { expiries, timeMs }: Draft): void {
  for (const { id, lease } of expiries.copyLeases().leasesFrom(0, timeMs)) {
    if (lease.owner !== owner) continue;
    const { owner: _, ...unowned } = lease;
    expiries.setLease(id, unowned);
  }
}

function principalId(number: number): Field<"principalId"> {
  return field("principalId", number, "principal's id", invalidIdReason);
}

/** Validates a principal ID for use in a token. */
export function invalidIdReason(id: string): Failure | undefined {
  if (ID_PATTERN.test(id)) return undefined;
  return badRequest(
    "a principal id must be 1 to 64 letters, digits, '_' and '-', with single '.', '@' or ':' between them",
  );
}

/** 32 bytes, derived from the principal's secret. */
function verifier(number: number): Field<"bytes"> {
  return field("bytes", number, "verifier", ({ length }) =>
    length === VERIFIER_BYTES
      ? undefined
      : badRequest(`a verifier has ${VERIFIER_BYTES} bytes, not ${length}`),
  );
}

function invalidPrefixReason(prefix: Uint8Array): Failure | undefined {
  if (prefix.length <= KEY_BYTES_MAX) return undefined;
  return tooLarge("prefix", prefix.length, KEY_BYTES_MAX, "key_bytes_max");
}

function invalidGraceReason(graceMs: number): Failure | undefined {
  if (Number.isSafeInteger(graceMs) && graceMs >= 0 && graceMs <= ROTATION_GRACE_MS_MAX) return undefined;
  return badRequest(
    `a grace period of ${graceMs} ms is out of range; use an integer up to ${ROTATION_GRACE_MS_MAX} (rotation_grace_ms_max, 30 days)`,
  );
}

function exists(id: string): Failure {
  const message = `principal ${id} already exists; choose another id, or rotate its key`;
  return failure("principal_exists", "not_applied", message);
}

export function principalNotFound(id: string): Failure {
  return failure("principal_not_found", "not_applied", `there is no principal ${id.slice(0, 128)}`);
}

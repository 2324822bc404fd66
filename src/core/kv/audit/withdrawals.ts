// The audit trail is the only record that a principal's key was replaced.
import type { Act, AuditEntry } from "./entry.ts";

const OPENINGS = {
  rotated: "rotated the key of ",
  revoked: "revoked ",
  expired: "removed the expired key ",
} as const;

export interface Withdrawals {
  /** The principals whose key and certificates were revoked. */
  readonly ids: readonly string[];
  /** False if the trail may have dropped others. */
  readonly isComplete: boolean;
}

export function withdrawalAct(change: keyof typeof OPENINGS, id: string): Act {
  return { what: "key", detail: OPENINGS[change] + id, fact: { kind: "principal", change, id } };
}

export function installationAct(keyTag: string): Act {
  return {
    what: "key",
    detail: `installed the initial admin key ${keyTag}`,
    fact: { kind: "installed-key", keyTag },
  };
}

/** The key tags of `installationAct`. */
export function installationsIn(trail: readonly AuditEntry[]): readonly string[] {
  return trail.flatMap(({ fact }) => (fact?.kind === "installed-key" ? fact.keyTag : []));
}

/** `trail` must contain all retained entries. */
export function withdrawalsIn(trail: readonly AuditEntry[]): Withdrawals {
  const ids = trail.flatMap(({ fact }) =>
    fact?.kind === "principal" && fact.change !== "created" ? fact.id : [],
  );
  const filed = trail.reduce((last, { id }) => Math.max(last, id), 0);
  // An evicted entry is harmless only if a retained entry of another kind accounts for it.
  const harmless = trail.reduce(
    (sum, { what, droppedBefore }) => sum + (what === "key" ? 0 : droppedBefore),
    0,
  );
  return { ids: [...new Set(ids)], isComplete: trail.length + harmless >= filed };
}

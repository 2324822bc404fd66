// Only the audit trail remembers that a principal once had another key. Released nodes store that as text, so this file writes
// and reads the text, and the wording is part of the format.
import type { Act, AuditEntry } from "./entry.ts";

const OPENINGS = { rotated: "rotated the key of ", revoked: "revoked " } as const;

export interface Withdrawals {
  /** The principals whose key and certificates were revoked. */
  readonly ids: readonly string[];
  /** False if the trail may have dropped others. */
  readonly isComplete: boolean;
}

export function withdrawalAct(how: keyof typeof OPENINGS, id: string): Act {
  return { what: "key", detail: OPENINGS[how] + id };
}

/** `trail` has all entries that are kept. */
export function withdrawalsIn(trail: readonly AuditEntry[]): Withdrawals {
  const ids = trail.flatMap(({ what, detail }) => {
    const opening = what === "key" && Object.values(OPENINGS).find((one) => detail.startsWith(one));
    return opening ? detail.slice(opening.length) : [];
  });
  const filed = trail.reduce((last, { id }) => Math.max(last, id), 0);
  // A dropped entry is harmless only if a kept one of another kind accounts for it.
  const harmless = trail.reduce(
    (sum, { what, droppedBefore }) => sum + (what === "key" ? 0 : droppedBefore),
    0,
  );
  return { ids: [...new Set(ids)], isComplete: trail.length + harmless >= filed };
}

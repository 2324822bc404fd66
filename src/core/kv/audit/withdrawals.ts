// The audit trail is the only record that a principal's key was replaced. Released nodes store that as text, so this
// file writes and reads the text, and the wording is part of the format.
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

export function withdrawalAct(how: keyof typeof OPENINGS, id: string): Act {
  return { what: "key", detail: OPENINGS[how] + id };
}

const INSTALLED = "installed the initial admin key ";

/** Records the key that a restored cluster took from its node files, so that a later restore recognizes those files. */
export function installationAct(keyTag: string): Act {
  return { what: "key", detail: INSTALLED + keyTag };
}

/** The key tags of `installationAct`. */
export function installationsIn(trail: readonly AuditEntry[]): readonly string[] {
  return trail.flatMap(({ what, detail }) =>
    what === "key" && detail.startsWith(INSTALLED) ? detail.slice(INSTALLED.length) : [],
  );
}

/** `trail` must contain all retained entries. */
export function withdrawalsIn(trail: readonly AuditEntry[]): Withdrawals {
  const ids = trail.flatMap(({ what, detail }) => {
    const opening = what === "key" && Object.values(OPENINGS).find((one) => detail.startsWith(one));
    return opening ? detail.slice(opening.length) : [];
  });
  const filed = trail.reduce((last, { id }) => Math.max(last, id), 0);
  // An evicted entry is harmless only if a retained entry of another kind accounts for it.
  const harmless = trail.reduce(
    (sum, { what, droppedBefore }) => sum + (what === "key" ? 0 : droppedBefore),
    0,
  );
  return { ids: [...new Set(ids)], isComplete: trail.length + harmless >= filed };
}

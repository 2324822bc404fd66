import { misuse } from "./misuse.ts";

/** Options that protect a write in the same way, so that one of them is enough. */
interface Safeguard {
  readonly names: readonly string[];
  readonly effect: string;
  readonly fix: string;
}

const SAFEGUARDS: readonly Safeguard[] = [
  {
    names: ["ifRevision", "ifValue", "ifAbsent"],
    effect: "make the write unconditional",
    fix: "Pass a condition such as { ifRevision: record?.modRevision ?? 0 }",
  },
  { names: ["if"], effect: "make the transaction unconditional", fix: "Pass an array of compares" },
  { names: ["is"], effect: "test for equality", fix: "Pass a relation" },
  { names: ["fence"], effect: "write without the lock", fix: "Pass lock.fence" },
  {
    names: ["leaseId", "ttlMs", "keepTtl", "keepLease"],
    effect: "make the key permanent",
    fix: "Pass a TTL, or the leaseId that grantLease returns",
  },
  { names: ["expectedCount", "limit"], effect: "delete any number of keys", fix: "Pass a count" },
  { names: ["prefix", "start", "end", "key"], effect: "apply to every key", fix: "Pass a prefix" },
  { names: ["start", "prefix", "key"], effect: "start at the first key of the store", fix: "Pass a key" },
  { names: ["end", "prefix", "key"], effect: "run to the end of the store", fix: "Pass a key" },
  { names: ["argument"], effect: "use the default", fix: "Pass a value" },
  { names: ["seen"], effect: "overwrite newer changes", fix: "Pass the revision of the plan" },
  { names: ["only"], effect: "undo all changes", fix: "Pass the revisions to undo" },
  { names: ["keepNew"], effect: "delete new keys", fix: "Pass true or false" },
];

/**
 * Throws `bad_request` for a safeguard that is named without a value. That usually comes from an absent record or a
 * misspelled property, and the write would go ahead unprotected.
 */
export function refuseDroppedSafeguard(options: object): void {
  const given = options as Readonly<Record<string, unknown>>;
  for (const { names, effect, fix } of SAFEGUARDS) {
    const dropped = names.find((name) => name in given && (given[name] ?? undefined) === undefined);
    if (dropped !== undefined && names.every((name) => (given[name] ?? false) === false))
      throw misuse(
        `${dropped} is ${given[dropped]}, which would ${effect}. ${fix}, or omit ${dropped} if you intend that`,
      );
  }
}

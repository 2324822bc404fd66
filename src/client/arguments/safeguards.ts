import type { TxnRequest } from "./txn.ts";

/** Options that protect a write in the same way, so that one of them is enough. */
interface Safeguard {
  readonly names: readonly string[];
  readonly effect: string;
  readonly fix: string;
}

const SAFEGUARDS: readonly Safeguard[] = [
  {
    names: ["ifRevision", "ifValue", "ifAbsent"],
    effect: "the write is unconditional",
    fix: "For a key that may be absent, pass { ifRevision: record?.modRevision ?? 0 }",
  },
  { names: ["if"], effect: "the transaction is unconditional", fix: "Pass an array of compares" },
  { names: ["fence"], effect: "no lock protects the write", fix: "Pass lock.fence" },
  {
    names: ["leaseId", "ttlMs", "keepTtl", "keepLease"],
    effect: "the key may never expire",
    fix: "Pass a TTL, or the leaseId that grantLease returns",
  },
  { names: ["expectedCount", "limit"], effect: "any number of keys may be deleted", fix: "Pass a count" },
  { names: ["start", "prefix", "key"], effect: "the range has no lower bound", fix: "Pass a key" },
  { names: ["end", "prefix", "key"], effect: "the range has no upper bound", fix: "Pass a key" },
  { names: ["seen"], effect: "newer changes may be overwritten", fix: "Pass the revision of the plan" },
  { names: ["only"], effect: "all changes are undone", fix: "Pass the revisions to undo" },
  { names: ["keepNew"], effect: "new keys are deleted", fix: "Pass true or false" },
];

/**
 * Describes each safeguard that is named without a value. That usually comes from an absent record or a misspelled
 * property. It cannot be an error, because applications also pass optional conditions this way.
 */
export function droppedSafeguards(options: unknown): readonly string[] {
  if (typeof options !== "object" || options === null) return [];
  const given = options as Readonly<Record<string, unknown>>;
  const warnings: string[] = [];
  for (const { names, effect, fix } of SAFEGUARDS) {
    const dropped = names.find((name) => name in given && (given[name] ?? undefined) === undefined);
    if (dropped !== undefined && names.every((name) => (given[name] ?? false) === false))
      warnings.push(
        `${dropped} is ${given[dropped]}, so ${effect}. ${fix}. If this is intended, omit ${dropped}.`,
      );
  }
  return warnings;
}

/** The parts of a validated transaction that can have safeguards. */
export function guardedParts(request: TxnRequest): readonly unknown[] {
  const parts = [...(request.do ?? []), ...(request.else ?? [])].flatMap((step) => {
    if ("txn" in step && step.txn) return guardedParts(step.txn);
    if ("deleteRange" in step && step.deleteRange) return [step.deleteRange];
    return "range" in step && step.range ? [] : [step];
  });
  return [request, ...parts];
}

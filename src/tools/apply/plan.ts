import { createHash } from "node:crypto";
import type { Client } from "../../client/client.ts";
import type { Revisions } from "../../client/options.ts";
import type { Difference } from "../../client/replies.ts";
import { equalBytes } from "../../core/base/bytes.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { showKey } from "../../system/text/key-text.ts";
import { expires, type Source } from "./source.ts";

const DIGEST_CHARACTERS = 16;
const NEW_RECORD = { createRevision: 0, modRevision: 0, version: 0, leaseId: 0 } as const;

/** What makes one state of a prefix equal to a source. */
export interface Plan {
  readonly source: Source;
  readonly prunes: boolean;
  /** The plan is based on a state at or after this. */
  readonly seen: Revisions;
  /** From the stored record to the wanted one, in key order. */
  readonly changes: readonly Difference[];
  /** The revision of each stored key that does not expire, by `keyText`. */
  readonly stored: ReadonlyMap<string, number>;
  /** The keys with a lease or a TTL, in order. */
  readonly spared: readonly Uint8Array[];
  /** Of all values in the prefix. */
  readonly bytes: number;
  /** The number of keys that the source lacks, and that stay without `prunes`. */
  readonly kept: number;
  /** Identifies `stored` and `changes`. Unlike a revision, it can be checked after the history is compacted. */
  readonly digest: string;
}

/** Reads the prefix. Rejects with a ProgramError if the source would overwrite an expiring key. */
export async function planOf(
  client: Client,
  { source, prunes }: Pick<Plan, "source" | "prunes">,
  onProgress: (key: Uint8Array) => void = () => undefined,
): Promise<Plan> {
  const { prefix } = source;
  const seen = await client.revisions({ prefix });
  const missing = new Map(source.values);
  const changes = new Map<string, Difference>();
  const stored = new Map<string, number>();
  const spared: Uint8Array[] = [];
  let [bytes, kept] = [0, 0];
  for await (const item of client.scan({ prefix })) {
    const { key, record } = item;
    const name = keyText(key);
    const value = missing.get(name);
    const isEqual = missing.delete(name) && value !== undefined && equalBytes(value, record.value);
    onProgress(key);
    bytes += record.value.length;
    if (expires(item)) {
      if (value !== undefined)
        throw conflict(`${showKey(key)} has a lease or a TTL: delete it, or remove it from the source`);
      spared.push(key);
    } else {
      stored.set(name, record.modRevision);
      if (value === undefined && !prunes) kept++;
      else if (!isEqual) changes.set(name, changeOf(key, record, value));
    }
  }
  for (const [name, value] of missing) changes.set(name, changeOf(textBytes(name), undefined, value));
  const sorted = [...changes.keys()].sort().flatMap((name) => changes.get(name) ?? []);
  const digest = digestOf(stored, sorted);
  return { source, prunes, seen, changes: sorted, stored, spared, bytes, kept, digest };
}

export function conflict(reason: string): ProgramError {
  return new ProgramError(`nothing was changed: ${reason}`, { reason: "negative", code: "condition_failed" });
}

function changeOf(key: Uint8Array, before: KeyRecord | undefined, value: Uint8Array | undefined): Difference {
  const kind = before === undefined ? "created" : value === undefined ? "deleted" : "changed";
  const after = value && { ...NEW_RECORD, value };
  return { kind, key, before, after, revision: 0, time: undefined, author: undefined };
}

function digestOf(stored: Plan["stored"], changes: Plan["changes"]): string {
  const hash = createHash("sha256").update(JSON.stringify([...stored]));
  for (const { key, after } of changes)
    hash.update(JSON.stringify([keyText(key), after?.value.length])).update(after?.value ?? "");
  return hash.digest("hex").slice(0, DIGEST_CHARACTERS);
}

import { createHash } from "node:crypto";
import type { Client } from "../../client/client.ts";
import { isEmptyMap, nameOf, treeOf } from "../../client/live/tree-keys.ts";
import type { Revisions } from "../../client/options.ts";
import type { Difference } from "../../client/replies.ts";
import { EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { hinted, ProgramError, usageError } from "../../core/base/program-error.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { lockOf } from "../../core/kv/lock-key.ts";
import { showKey } from "../../system/text/key-text.ts";
import { expires, type Source } from "./source.ts";

const DIGEST_CHARACTERS = 16;
const NOT_EMPTY = new Uint8Array(1);
const NEW_RECORD = { createRevision: 0, modRevision: 0, version: 0, leaseId: 0 } as const;

/** What makes one state of a prefix equal to a source. */
export interface Plan {
  readonly source: Source;
  readonly prunes: boolean;
  /** Whether a list that is one value may replace the keys of its items. */
  readonly joinsLists: boolean;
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
  readonly unchanged: number;
  /** Identifies `stored` and `changes`. Unlike a revision, it can be checked after the history is compacted. */
  readonly digest: string;
}

/** Reads the prefix. Rejects with a ProgramError if the source would overwrite an expiring key, or leave no valid tree. */
export async function planOf(
  client: Client,
  { source, prunes, joinsLists }: Pick<Plan, "source" | "prunes" | "joinsLists">,
  onProgress: (key: Uint8Array) => void = () => undefined,
): Promise<Plan> {
  const { prefix } = source;
  const seen = await client.revisions({ prefix });
  /** Each name maps to itself, so that the plan shares the source's strings instead of keeping copies. */
  const missing = new Map(source.values.keys().map((name) => [name, name]));
  const changes = new Map<string, Difference>();
  const stored = new Map<string, number>();
  const spared: Uint8Array[] = [];
  /** The keys that stay. The reader needs only to know whether a value is empty. */
  const staying = new Map<string, Uint8Array>();
  let [bytes, kept, unchanged] = [0, 0, 0];
  for await (const item of client.scan({ prefix })) {
    const { key, record } = item;
    const text = keyText(key);
    const name = missing.get(text) ?? text;
    const value = source.values.get(name);
    missing.delete(name);
    onProgress(key);
    bytes += record.value.length;
    if (expires(item)) {
      if (value !== undefined)
        throw conflict(`${showKey(key)} has a lease or a TTL: delete it, or remove it from the source`);
      spared.push(key);
    } else {
      stored.set(name, record.modRevision);
      if (value !== undefined) {
        if (equalBytes(value, record.value)) unchanged++;
        else changes.set(name, changeOf(key, record, value));
        continue;
      }
      if (!joinsLists) refuseJoinedList(source, name);
      const isHidden = source.hides(name);
      if (source.replaces(name, record.value) || (prunes && !isHidden)) {
        changes.set(name, changeOf(key, record, undefined));
        continue;
      }
      if (!isHidden) kept++;
      for (const map of source.emptyMapsAbove(name)) missing.delete(map);
    }
    if (!lockOf(key, record)) staying.set(name, record.value.length === 0 ? EMPTY_BYTES : NOT_EMPTY);
  }
  refuseInvalidTree(source, staying);
  for (const name of missing.keys())
    changes.set(name, changeOf(textBytes(name), undefined, source.values.get(name)));
  const sorted = [...changes.keys()].sort().flatMap((name) => changes.get(name) ?? []);
  const digest = digestOf(stored, sorted);
  return {
    source,
    prunes,
    joinsLists,
    seen,
    changes: sorted,
    stored,
    spared,
    bytes,
    kept,
    unchanged,
    digest,
  };
}

/** An application that reads a key for each item would lose the list. */
function refuseJoinedList(source: Source, name: string): void {
  const list = source.listAbove(name);
  if (list !== undefined)
    throw hinted(
      "splitList",
      usageError(`nothing was changed: ${showKey(textBytes(list))} has a key for each item`),
    );
}

/**
 * Reads the resulting state as `client.live` will. The whole tree could take kilobytes for each folder, so the keys are
 * sorted by their place in it. A key that is also a folder then comes just before a key of that folder.
 */
function refuseInvalidTree({ prefix, values }: Source, staying: Source["values"]): void {
  const sorted = [...values, ...staying]
    .map(([key, value]) => {
      // `~2` is another way to write an empty name.
      const place = key.slice(prefix.length).replaceAll(/(?<![^/])~2(?![^/])/g, "");
      return { key, value, place, end: isEmptyMap(key.slice(prefix.length), value) ? "" : "/" };
    })
    .sort((left, right) => (left.place + left.end < right.place + right.end ? -1 : 1));
  try {
    for (const [at, one] of sorted.entries()) {
      nameOf(textBytes(one.key), prefix);
      const next = sorted[at + 1];
      if (next && (next.place + next.end).startsWith(one.place + one.end))
        treeOf(
          [one, next].map(({ key, value }) => ({ key: textBytes(key), value })),
          prefix,
          () => "",
        );
    }
  } catch (error) {
    const advice = "remove that key from the source or the prefix, or copy such data with import";
    throw usageError(
      `nothing was changed: services could not read ${showKey(prefix)}, because ${(error as Error).message}: ${advice}`,
    );
  }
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
  const hash = createHash("sha256").update("[");
  for (const [at, entry] of [...stored].entries())
    hash.update(`${at === 0 ? "" : ","}${JSON.stringify(entry)}`);
  hash.update("]");
  for (const { key, after } of changes)
    hash.update(JSON.stringify([keyText(key), after?.value.length])).update(after?.value ?? "");
  return hash.digest("hex").slice(0, DIGEST_CHARACTERS);
}

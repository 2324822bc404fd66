import type { Client } from "../../client/client.ts";
import type { Bytes, KeysOptions, RecordSource, Revisions } from "../../client/options.ts";
import type { KeyChange, WatchEvent } from "../../client/replies.ts";
import { pointOfChange } from "../../client/watches/watch-poll.ts";
import type { Job } from "../../core/base/job.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";

/** The keys of a prefix in a running cluster, and the job that reads them. */
export interface Keys extends Job {
  readonly client: Client;
  readonly root: Bytes;
  /** Whether the root is a single key instead. */
  readonly isOneKey?: boolean;
}

export function selectionOf({ root, isOneKey }: Keys): KeysOptions {
  return isOneKey ? { key: root } : { prefix: root };
}

/** One put or delete, from the history or from a backup. */
export interface Write extends Pick<KeyChange, "key" | "revision" | "time" | "author"> {
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
  readonly previous: Uint8Array | undefined;
  /** The whole records of these values. */
  readonly records?: { readonly value: KeyRecord | undefined; readonly previous: KeyRecord | undefined };
}

/** A filter for writes. The bounds are inclusive. */
export interface Window {
  readonly sinceMs: number;
  /** The time bound applies only to a backup, and the revision bound only to the history. */
  readonly untilMs?: number;
  readonly last?: number;
  wants(key: Uint8Array): boolean;
}

export type Taker = (writes: readonly Write[]) => Promise<void>;

/** A state to restore: a revision, or the records that a backup has for `atMs`. The caller closes it. */
export interface OldState {
  readonly from: Revisions | RecordSource;
  readonly atMs?: number;
  readonly isForeign?: boolean;
  close(): Promise<void>;
}

export function writeOf(change: Exclude<WatchEvent, { kind: "progress" }>): Write {
  const { key, author, previous } = change;
  const { revision, time } = pointOfChange(change);
  const record = change.kind === "put" ? change.record : undefined;
  return { key, revision, time, author, ...valuesOf(record, previous) };
}

export function valuesOf(
  value: KeyRecord | undefined,
  previous: KeyRecord | undefined,
): Pick<Write, "value" | "previous" | "records"> {
  return { value: value?.value, previous: previous?.value, records: { value, previous } };
}

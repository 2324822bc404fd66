import { KvdError } from "../../base/errors.ts";
import { misuse } from "../../client/arguments/misuse.ts";
import type { ChangesPage, KeyChange } from "../../client/replies.ts";
import { type FieldChange, fieldChanges, isNoise, managerOf } from "../objects/field-changes.ts";
import { isTransient, namespaceOf, type ObjectName } from "../objects/names.ts";
import { isTerminating, readStored } from "../objects/stored-object.ts";
import { nameOf, type Registry, type Selector } from "./registry.ts";

const LATEST_ROWS_MAX = 200;

/** One write of an object. */
export interface ObjectChange extends Pick<KeyChange, "revision" | "time" | "author"> {
  readonly name: ObjectName;
  /** An object is `terminating` from the request to delete it until its finalizers are done. */
  readonly what: "created" | "changed" | "terminating" | "deleted";
  readonly manager?: string | undefined;
  /** Empty unless it has `changed`. */
  readonly fields: readonly FieldChange[];
  /** Why the fields cannot be compared. */
  readonly flaw?: string | undefined;
}

/** Revisions, inclusive. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

export interface ChangesQuery extends Selector, Span {
  /** Includes leases, events and status. */
  readonly isAll: boolean;
  readonly showsSecrets: boolean;
}

/** The revisions after a time, as far as the history has them. */
export async function spanSince({ client, root, signal, onNote }: Registry, since: Date): Promise<Span> {
  const last = await client.revisions({ prefix: root, signal });
  if (typeof last !== "number") throw misuse(`${root} is sharded, so its changes have no single order`);
  try {
    return { first: (await client.revisionAt(since, { prefix: root, signal })).revision + 1, last };
  } catch (error) {
    if (!(error instanceof KvdError) || error.failure.oldest === undefined) throw error;
    if (error.failure.oldest > 1)
      onNote(
        `the history does not reach back that far, so the list begins at revision ${error.failure.oldest}`,
      );
    return { first: error.failure.oldest, last };
  }
}

/** The changes in pages, oldest first. A page may be empty. */
export async function* objectChanges(
  registry: Registry,
  query: ChangesQuery,
): AsyncGenerator<readonly ObjectChange[]> {
  const { client, root, signal, onProgress } = registry;
  const { folder, namespace, first, last } = query;
  const prefix = folder === undefined ? root : `${root}${folder}/${namespace ?? ""}`;
  for (let from = first, skip = 0; from <= last; ) {
    onProgress((from - first) / (last + 1 - first), "reading the history");
    const page = await client.changes({ prefix, from, skip, previous: true, signal });
    yield page.changes.flatMap((change) => {
      const name = nameOf(registry, change.key);
      return (name && change.revision <= last && isWanted(name, query) && told(name, change, query)) || [];
    });
    [from, skip] = [page.next, page.skip];
  }
}

/**
 * The newest changes, newest first, and the `last` of the next older page. The history can only be read forwards, so
 * this reads ever longer spans before the end. Of a revision with more changes than a page, the first are missing.
 */
export async function latestChanges<Row extends { readonly revision: number }>(
  registry: Registry,
  query: ChangesQuery,
  rowOf: (change: ObjectChange) => Row,
): Promise<{ readonly rows: readonly Row[]; readonly next: number | undefined }> {
  const rows: Row[] = [];
  for (let { last } = query, length = LATEST_ROWS_MAX; last >= query.first; last -= length, length *= 2) {
    const first = Math.max(query.first, last - length + 1);
    let found: readonly Row[] = [];
    for await (const page of objectChanges(registry, { ...query, first, last }))
      found = [...found, ...page.map(rowOf)].slice(-LATEST_ROWS_MAX);
    rows.push(...found.toReversed());
    const cut = rows[LATEST_ROWS_MAX - 1]?.revision;
    if (cut === undefined) continue;
    const whole = rows.filter(({ revision }) => revision > cut);
    return whole.length > 0 ? { rows: whole, next: cut } : { rows, next: cut - 1 };
  }
  return { rows, next: undefined };
}

function isWanted(found: ObjectName, { folder, namespace, name, isAll }: ChangesQuery): boolean {
  if (folder === undefined && !isAll && isTransient(found.folder)) return false;
  return (
    (name === undefined || name === found.name) &&
    (namespace === undefined || namespace === namespaceOf(found))
  );
}

/** Undefined for a change that is only noise. */
function told(
  name: ObjectName,
  change: ChangesPage["changes"][number],
  { isAll, showsSecrets }: ChangesQuery,
): ObjectChange | undefined {
  const { revision, time, author, previous } = change;
  const head = { name, revision, time, author, fields: [] };
  if (change.kind === "delete") return { ...head, what: "deleted" };
  const [old, next] = [readStored(previous?.value), readStored(change.record.value)];
  const [before, after] = [old?.object, next?.object];
  if (previous === undefined)
    return { ...head, what: "created", manager: after && managerOf(undefined, after, []), flaw: next?.flaw };
  if (!before || !after) return { ...head, what: "changed", flaw: next?.flaw ?? old?.flaw };
  if (isTerminating(after) && !isTerminating(before)) return { ...head, what: "terminating" };
  const fields = fieldChanges(before, after, showsSecrets).filter((field) => isAll || !isNoise(field));
  if (fields.length === 0 && !isAll) return undefined;
  return { ...head, what: "changed", fields, manager: managerOf(before, after, fields) };
}

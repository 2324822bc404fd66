// A single user command causes many writes by controllers. The timeline has an entry for the command, and counts the
// others beneath it. It finds the cause of a write by the object's owners, or by its namespace if that is being deleted.
// An entry stays open for a while, to collect these writes. Routine work without a known cause is only counted.
import { present } from "../../../core/base/assert.ts";
import type { Window, Write } from "../../history/writes.ts";
import {
  fullLabelOf,
  hasContents,
  homesOf,
  isTransient,
  labelOf,
  namespaceOf,
  pathOf,
} from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { changeOf, isPersonsTool, type ObjectChange, type Telling } from "./changes.ts";
import { type Past, visitWrites } from "./history.ts";
import { restoreMarkedBy } from "./mark.ts";
import { type Cluster, matches, nameOf, type Selector } from "./registry.ts";

/** Time windows for attributing writes to a change and to a deletion. */
const OPEN_MS = 600_000;
const DELETION_MS = 24 * 3_600_000;
const OPEN_BYTES_MAX = 32 * 2 ** 20;
const ENTRY_BYTES = 1024;
/** Maximum gap between objects of the same apply. */
const APPLY_MS = 2_000;
/** A program that changes one object more often than this, without a pause of OPEN_MS, counts as a controller. */
const REPEATS_MAX = 10;
const REPEATERS_MAX = 10_000;
const OTHERS_MAX = 1_000;
const NAMED_OTHERS_MAX = 24;
const NAMED_KINDS_MAX = 5;

export interface TimelineQuery extends Selector, Telling, Omit<Window, "wants"> {}

export interface TimedChange extends ObjectChange, Pick<Write, "revision" | "time" | "author"> {
  /** The number of the restore that wrote it. */
  readonly restore: number | undefined;
}

export interface TimelineEntry extends Omit<TimedChange, "what"> {
  /** A completed deletion is reported as `deleted`, with its start time. */
  what: TimedChange["what"];
  /** The previous value. */
  readonly previous: Uint8Array | undefined;
  /** The other objects that the same apply has created, or the same restore has written. */
  readonly others: TimedChange[];
  /** The number of objects affected as a consequence, by action and then by kind. */
  readonly consequences: Map<string, Map<string, number>>;
}

/** Delivers the entries, oldest first. With `isAll`, every write is an entry. Returns the number of hidden controller writes. */
export async function visitTimeline(
  cluster: Cluster,
  past: Past,
  query: TimelineQuery,
  take: (entries: readonly TimelineEntry[]) => Promise<void>,
): Promise<number> {
  const { resource, namespace, isAll } = query;
  const folding = new Folding(query);
  const wants = (key: Uint8Array): boolean => {
    const name = nameOf(cluster, key);
    if (name === undefined) return restoreMarkedBy(cluster, key) !== undefined;
    if (matches(query, name)) return isAll || resource !== undefined || !isTransient(name.resource);
    return !isAll && !isTransient(name.resource) && matches({ namespace }, name);
  };
  let mark: { readonly revision: number; readonly restore: number | undefined } | undefined;
  await visitWrites(cluster, past, { ...query, wants }, async (writes) => {
    const closed: TimelineEntry[] = [];
    for (const write of writes) {
      const { key, revision, time, author, value, previous } = write;
      const name = nameOf(cluster, key);
      if (name === undefined) mark = { revision, restore: restoreMarkedBy(cluster, key) };
      const restore = mark?.revision === revision ? mark.restore : undefined;
      const change = name && changeOf(name, write, query);
      closed.push(...folding.closedAt(time?.getTime() ?? 0));
      const timed = change && { ...change, revision, time, author, restore };
      if (timed) folding.add(restore === undefined ? timed : asRestored(timed, value), previous);
    }
    await take(closed);
  });
  await take([...folding.closedAt(Number.POSITIVE_INFINITY)]);
  return folding.hidden;
}

function asRestored(change: TimedChange, value: Uint8Array | undefined): TimedChange {
  const fields = change.fields.filter(({ path }) => !path[1]?.startsWith("deletion"));
  return { ...change, what: value ? "restored" : "deleted", manager: undefined, fields, isRoutine: false };
}

class Folding {
  hidden = 0;
  readonly #query: TimelineQuery;
  /** Oldest first, each with the UIDs attributed to it. */
  readonly #open = new Map<TimelineEntry, string[]>();
  readonly #byUid = new Map<string, TimelineEntry>();
  /** The entries of terminating objects, keyed by path. */
  readonly #deleting = new Map<string, TimelineEntry>();
  /** By object and manager, least recent first. */
  readonly #repeats = new Map<string, { readonly count: number; readonly lastMs: number }>();
  #newest: TimelineEntry | undefined;
  #bytes = 0;

  constructor(query: TimelineQuery) {
    this.#query = query;
  }

  add(change: TimedChange, previous: Uint8Array | undefined): void {
    if (this.#query.isAll) return this.#begin(change, previous);
    const path = pathOf(change.name);
    const deletion = this.#deleting.get(path);
    if (change.what === "deleted" || change.what === "restored") this.#deleting.delete(path);
    if (deletion !== undefined && change.what === "deleted" && change.restore === undefined) {
      deletion.what = "deleted";
      return;
    }
    const isNarrow = this.#query.resource !== undefined;
    if (isNarrow && matches(this.#query, change.name)) return this.#begin(change, previous);
    const cause = this.#causeOf(change);
    if (cause !== undefined) return this.#fold(change, cause);
    if (isNarrow) return;
    if (change.isRoutine || this.#isRepeated(change)) this.hidden++;
    else if (this.#newest && continues(this.#newest, change)) {
      this.#newest.others.push(change);
      this.#link(change, this.#newest);
    } else this.#begin(change, previous);
  }

  *closedAt(nowMs: number): Generator<TimelineEntry> {
    for (const [entry, uids] of this.#open) {
      const path = pathOf(entry.name);
      const isDeleting = this.#deleting.get(path) === entry;
      const endMs = (entry.time?.getTime() ?? 0) + (isDeleting ? DELETION_MS : OPEN_MS);
      if (nowMs <= endMs && this.#bytes <= OPEN_BYTES_MAX && !this.#query.isAll) return;
      this.#open.delete(entry);
      this.#bytes -= ENTRY_BYTES * (1 + uids.length) + (entry.previous?.length ?? 0);
      for (const uid of uids) if (this.#byUid.get(uid) === entry) this.#byUid.delete(uid);
      if (isDeleting) this.#deleting.delete(path);
      if (this.#newest === entry) this.#newest = undefined;
      yield entry;
    }
  }

  /** An autoscaler or network plugin may update the same object continuously. */
  #isRepeated({ name, what, manager, time }: TimedChange): boolean {
    if (what !== "changed" || isPersonsTool(manager)) return false;
    const [writer, lastMs] = [`${pathOf(name)} ${manager}`, Number(time)];
    const before = this.#repeats.get(writer);
    const count = before && lastMs - before.lastMs <= OPEN_MS ? before.count + 1 : 1;
    const [oldest = ""] = this.#repeats.size === REPEATERS_MAX ? this.#repeats.keys() : [];
    this.#repeats.delete(before ? writer : oldest);
    this.#repeats.set(writer, { count, lastMs });
    return count > REPEATS_MAX;
  }

  #begin(change: TimedChange, previous: Uint8Array | undefined): void {
    // Copy the value to avoid retaining its entire page.
    const entry = {
      ...change,
      previous: previous && new Uint8Array(previous),
      others: [],
      consequences: new Map(),
    };
    this.#open.set(entry, []);
    this.#bytes += ENTRY_BYTES + (previous?.length ?? 0);
    this.#newest = entry;
    this.#link(change, entry);
    if (change.what === "terminating") this.#deleting.set(pathOf(change.name), entry);
  }

  #causeOf({ name, what, restore, ownerUids, isRoutine }: TimedChange): TimelineEntry | undefined {
    const owner = ownerUids.map((uid) => this.#byUid.get(uid)).find(Boolean);
    const homes = homesOf(name);
    if (restore !== undefined) {
      const home = homes.map((path) => this.#byUid.get(path)).find(Boolean);
      return [home, owner].find((entry) => entry?.restore === restore);
    }
    const isDeletion = what === "deleted" || what === "terminating";
    const home = homes.map((path) => this.#deleting.get(path)).find(Boolean);
    if (isRoutine) return home ?? owner;
    return isDeletion
      ? (home ?? (owner?.what === "deleted" || owner?.what === "terminating" ? owner : undefined))
      : undefined;
  }

  #fold(change: TimedChange, cause: TimelineEntry): void {
    const { what, kind = change.name.resource } = change;
    if (change.name.resource !== "pods") this.#link(change, cause);
    if (what === "changed" || what === "terminating") return;
    const counts = cause.consequences.getOrInsert(what, new Map());
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }

  /** Attribute the object's dependents to this entry, along with the contents of a restored namespace or CRD. */
  #link({ uid, name, restore }: TimedChange, entry: TimelineEntry): void {
    const isHome = restore !== undefined && hasContents(name);
    for (const link of [...(uid ? [uid] : []), ...(isHome ? [pathOf(name)] : [])]) {
      // Tracking a large namespace's contents would use too much memory, and they can be attributed by path.
      if (this.#byUid.get(link) === entry || (this.#bytes > OPEN_BYTES_MAX / 2 && entry.name !== name))
        continue;
      this.#byUid.set(link, entry);
      present(this.#open.get(entry), "only an open entry grows").push(link);
      this.#bytes += ENTRY_BYTES;
    }
  }
}

/** Whether this change and the entry came from the same command. */
function continues(entry: TimelineEntry, change: TimedChange): boolean {
  if (entry.others.length === OTHERS_MAX || entry.what !== change.what || change.fields.length > 0)
    return false;
  if (change.restore !== undefined) return entry.restore === change.restore;
  const pauseMs = Number(change.time) - Number((entry.others.at(-1) ?? entry).time);
  const isApply = change.manager !== undefined && change.manager !== "kubectl-create";
  return change.what === "created" && isApply && entry.manager === change.manager && pauseMs <= APPLY_MS;
}

/** `scaled web from 3 to 5; 2 Pods created`. Undefined if there is nothing to add to the entry's fields. */
export function summaryOf({ name, what, fields, others, consequences }: TimelineEntry): string | undefined {
  const scale = fields.find(({ path }) => path.join(".") === "spec.replicas");
  const labels = others
    .slice(0, NAMED_OTHERS_MAX)
    .map((other) => (other.name.namespace === namespaceOf(name) ? labelOf : fullLabelOf)(other.name));
  const parts = [
    ...(typeof scale?.before === "number" && typeof scale.after === "number"
      ? [`scaled ${name.name} from ${scale.before} to ${scale.after}`]
      : []),
    ...(others.length > 0 ? [`also ${what} ${listed(labels, others.length - labels.length)}`] : []),
    ...[...consequences].map(([verb, counts]) => `${countsText(counts)} ${verb}`),
  ];
  return parts.length === 0 ? undefined : visible(parts.join("; "));
}

function countsText(counts: ReadonlyMap<string, number>): string {
  const kinds = [...counts].sort(([, left], [, right]) => right - left);
  const plural = (kind: string): string =>
    kind
      .replace(/ss$/, "sse")
      .replace(/([^aeiou])y$/, "$1ie")
      .replace(/s?$/, "s");
  return listed(
    kinds.slice(0, NAMED_KINDS_MAX).map(([kind, count]) => `${count} ${count === 1 ? kind : plural(kind)}`),
    kinds.slice(NAMED_KINDS_MAX).reduce((sum, [, count]) => sum + count, 0),
  );
}

function listed(items: readonly string[], more: number): string {
  return `${items.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

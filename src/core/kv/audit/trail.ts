import { assert, broken, present } from "../../base/assert.ts";
import { compareBytes, copyBytes, equalBytes } from "../../base/bytes.ts";
import type { ClusterVersion } from "../../base/cluster-version.ts";
import { AUDIT_ENTRIES_DEFAULT } from "../../base/limits.ts";
import { decodeShape, encodeShape, type Shape, struct, WHOLE } from "../../base/shape.ts";
import { type ClockUncertainty, withEvent } from "./clock-uncertainty.ts";
import { AUDIT_ENTRY, type AuditEntry, type AuditNote, type Deletion, noteAt } from "./entry.ts";

/** An audit trail entry or the retention setting. The body's layout is private to this file. */
export interface AuditRow {
  readonly table: "audit";
  readonly id: number;
  readonly body: Uint8Array | undefined;
}

/** The row with this id holds the setting, if it was ever changed. */
const SETTING_ID = 0;
const SETTING = struct<{ limit: number }>({ limit: WHOLE });

/** A note may extend or duplicate an entry only if the entry is at most this old and among this many newest in its lane. */
const RECENT_MS = 60_000;
const RECENT_ENTRIES = 8;

/** The cluster's in-memory audit trail. */
export class AuditTrail {
  /** Sorted by id. */
  readonly #entries = new Map<number, AuditEntry>();
  /** Sorted entry IDs per principal and kind. Lanes are never empty. */
  readonly #lanes = new Map<string, number[]>();
  readonly #changed = new Set<number>();
  #limit = AUDIT_ENTRIES_DEFAULT;
  #lastId = 0;
  #uncertainties: readonly ClockUncertainty[] = [];

  /** `recovered` is sorted by id. */
  constructor(recovered: Iterable<{ readonly id: number; readonly body: Uint8Array }>) {
    for (const { id, body } of recovered) {
      if (id === SETTING_ID) this.#limit = decoded(SETTING, body).limit;
      else this.#append(decoded(AUDIT_ENTRY, body));
    }
  }

  /** Maximum number of entries retained. */
  get limit(): number {
    return this.#limit;
  }

  /** Number of entries evicted because of the limit. */
  get dropped(): number {
    return this.#lastId - this.#entries.size;
  }

  /** Periods of clock uncertainty recorded in the retained entries, oldest first. */
  get uncertainties(): readonly ClockUncertainty[] {
    return this.#uncertainties;
  }

  newestFirst(): readonly AuditEntry[] {
    return [...this.#entries.values()].reverse();
  }

  setLimit(limit: number): void {
    this.#limit = limit;
    this.#changed.add(SETTING_ID);
    this.#trim();
  }

  /** Successive steps of a range delete are merged into one entry. Keeps no reference to the note's arrays. */
  add(note: AuditNote): void {
    const { deleted } = note;
    const earlier = deleted && this.#recent(note).find((entry) => isContinued(entry.deleted, deleted));
    if (earlier?.deleted && deleted)
      return this.#put({ ...earlier, deleted: joined(earlier.deleted, deleted) });
    const id = this.#lastId + 1;
    this.#append(owned({ ...note, id, droppedBefore: 0 }));
    this.#changed.add(id);
    this.#trim();
  }

  /** Whether the note duplicates a recent entry. Requests that bypass the log have no id to detect retries by. */
  isRepeat(note: AuditNote): boolean {
    return note.deleted === undefined && this.#recent(note)[0]?.detail === note.detail;
  }

  /** Returns the rows changed since the last call. */
  takeRows(version: ClusterVersion): AuditRow[] {
    if (this.#changed.size === 0) return [];
    const rows = [...this.#changed].map(
      (id): AuditRow => ({ table: "audit", id, body: this.#bodyOf(id, version) }),
    );
    this.#changed.clear();
    return rows;
  }

  #bodyOf(id: number, version: ClusterVersion): Uint8Array | undefined {
    if (id === SETTING_ID) return encodeShape(SETTING, { limit: this.#limit });
    const entry = this.#entries.get(id);
    return entry && encodeShape(AUDIT_ENTRY, noteAt(version, entry));
  }

  /** Recent entries in the note's lane with the same source address, newest first. */
  #recent(note: AuditNote): readonly AuditEntry[] {
    return (this.#lanes.get(laneOf(note)) ?? [])
      .slice(-RECENT_ENTRIES)
      .reverse()
      .map((id) => this.#get(id))
      .filter(({ source, wallMs }) => source === note.source && Math.abs(note.wallMs - wallMs) <= RECENT_MS);
  }

  #append(entry: AuditEntry): void {
    assert(entry.id > this.#lastId, "the ids of audit entries rise");
    const lane = this.#lanes.get(laneOf(entry)) ?? [];
    lane.push(entry.id);
    this.#lanes.set(laneOf(entry), lane);
    this.#entries.set(entry.id, entry);
    this.#lastId = entry.id;
    const { fact, id } = entry;
    if (fact?.kind === "clock")
      this.#uncertainties = withEvent(this.#uncertainties, { ...fact.event, group: fact.group }, id);
  }

  #put(entry: AuditEntry): void {
    this.#entries.set(entry.id, owned(entry));
    this.#changed.add(entry.id);
  }

  #get(id: number | undefined): AuditEntry {
    return present(id === undefined ? undefined : this.#entries.get(id), "a lane names only kept entries");
  }

  /** The newest entry is never dropped, so the last id can be recovered from the rows. */
  #trim(): void {
    while (this.#entries.size > this.#limit) {
      const lane = this.#longestLane();
      const dropped = this.#get(lane.shift());
      this.#entries.delete(dropped.id);
      this.#changed.add(dropped.id);
      if (dropped.what === "setting")
        this.#uncertainties = this.#uncertainties.filter(
          ({ kind, firstId, lastId }) => (kind === "stands" ? firstId : lastId) !== dropped.id,
        );
      if (lane.length === 0) this.#lanes.delete(laneOf(dropped));
      else this.#put({ ...this.#get(lane[0]), droppedBefore: dropped.droppedBefore + 1 });
    }
  }

  /** Ties go to the lane with the oldest entry, because map order changes after a restart. */
  #longestLane(): number[] {
    let longest: number[] = [];
    for (const lane of this.#lanes.values())
      if ((lane.length - longest.length || (longest[0] ?? 0) - (lane[0] ?? 0)) > 0) longest = lane;
    return longest;
  }
}

function laneOf({ what, who }: AuditNote): string {
  return `${what} ${who}`;
}

/** All steps of a range delete have the same end key. Their start keys differ under a sharded prefix. */
function isContinued(earlier: Deletion | undefined, { end }: Deletion): boolean {
  if (earlier === undefined || !earlier.isOpen) return false;
  return earlier.end === undefined || end === undefined ? earlier.end === end : equalBytes(earlier.end, end);
}

function joined(earlier: Deletion, step: Deletion): Deletion {
  return {
    ...step,
    start: compareBytes(step.start, earlier.start) < 0 ? step.start : earlier.start,
    count: earlier.count + step.count,
    revision: step.revision === 0 ? 0 : earlier.revision,
  };
}

/** A note's keys are views that would pin the entire batch. */
function owned(entry: AuditEntry): AuditEntry {
  if (entry.deleted === undefined) return { ...entry, deleted: undefined };
  const { start, end } = entry.deleted;
  return { ...entry, deleted: { ...entry.deleted, start: copyBytes(start), end: end && copyBytes(end) } };
}

function decoded<Value extends object>(shape: Shape<Value>, body: Uint8Array): Value {
  const value = decodeShape(shape, copyBytes(body));
  return typeof value === "string" ? broken(`a sound row of the audit trail decodes (${value})`) : value;
}

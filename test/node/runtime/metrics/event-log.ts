import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import { equalBytes } from "../../../../src/core/base/bytes.ts";
import { firstAtLeast } from "../../../../src/core/base/lists.ts";
import {
  type ChangeRecord,
  type ChangeRow,
  type EventReader,
  replacesRecord,
} from "../../../../src/core/kv/history/change-record.ts";
import { GrowthSpans } from "../../../../src/core/kv/history/growth-spans.ts";
import type { KeyRecord } from "../../../../src/core/kv/key-record.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

/** An in-memory history for tests. It counts the changes that are read. */
export class EventLog implements EventReader {
  readonly growth = new GrowthSpans(0, BOUNDS.growthSpans);
  readonly all: ChangeRecord[] = [];
  revision = 0;
  compacted = 0;
  looked = 0;
  /** As in data of 0.2.0, which kept no record from before the window. */
  lacksOldRecords = false;

  /** One revision that puts the keys, or deletes those written as `-key`; the value is the revision. */
  change(...keys: readonly string[]): number {
    const revision = ++this.revision;
    for (const written of keys) {
      const isDelete = written.startsWith("-");
      const key = text(isDelete ? written.slice(1) : written);
      const before = this.all.findLast((event) => equalBytes(event.key, key));
      const createRevision = before?.record?.createRevision ?? revision;
      const version = (before?.record?.version ?? 0) + 1;
      const value = text(`${revision}`);
      const record = { value, createRevision, modRevision: revision, version, leaseId: 0 };
      const previousRevision = before?.revision ?? 0;
      this.all.push({ key, revision, record: isDelete ? undefined : record, previousRevision });
    }
    return revision;
  }

  authorOf(): undefined {
    return undefined;
  }

  *events(from: number): Iterable<ChangeRecord> {
    for (const event of this.all) {
      if (event.revision < from) continue;
      this.looked++;
      yield event;
    }
  }

  /** A row has up to ten changes of one revision. */
  *rows(from: number, firstPart: number): Iterable<ChangeRow> {
    const { all } = this;
    for (let at = firstAtLeast(all, from, ({ revision }) => revision), part = 0; at < all.length;) {
      const { revision } = all[at] as ChangeRecord;
      part = all[at - 1]?.revision === revision ? part + 1 : 0;
      const events = all.slice(at, at + 10).filter((event) => event.revision === revision);
      at += events.length;
      if (revision === from && part < firstPart) continue;
      this.looked += events.length;
      yield part === 0 ? { events } : { events, within: { revision, part } };
    }
  }

  at(key: Uint8Array, revision: number): ChangeRecord {
    const found = this.all.find((event) => event.revision === revision && equalBytes(event.key, key));
    if (found === undefined) throw new Error(`no change at ${revision}`);
    return found;
  }

  seek(key: Uint8Array, revision: number): ChangeRecord {
    return this.at(key, revision);
  }

  firstAfter(): undefined {
    return undefined;
  }

  replacedBy(change: ChangeRecord): KeyRecord | undefined | "forgotten" {
    if (!replacesRecord(change)) return undefined;
    const { key, previousRevision } = change;
    if (this.lacksOldRecords && previousRevision <= this.compacted) return "forgotten";
    return this.at(key, previousRevision).record;
  }

  newest(key: Uint8Array): number {
    return this.all.findLast((event) => equalBytes(event.key, key))?.revision ?? 0;
  }
}

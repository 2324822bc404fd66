import type { WatchEvent } from "../../client/replies.ts";
import type { Failure } from "../../core/base/errors.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { equalRecords, isSignedLike, type LoggedChange, type Model } from "./reference/model.ts";
import { ShownPast } from "./reference/shown-past.ts";
import { demand } from "./violation.ts";

const RULE = "I22 a watch delivers each change exactly once, in order";

/** A watch on `prefix`, starting at revision `from`, or at the current revision if that is undefined. */
export interface Watched {
  readonly name: string;
  readonly prefix: string;
  readonly from: number | undefined;
  /** The highest revision that any client had observed. */
  readonly revisionFloor: number;
  /** etcd's events have no time, author or previous revision, and its clients see nothing below their own compaction. */
  readonly isEtcd?: boolean;
}

/** Checks a watch against the model: each event must be the next matching change, whichever node sends it. */
export class WatchTrack {
  readonly #model: Model;
  readonly #past: ShownPast;
  readonly #watched: Watched;
  readonly #wasDiskFull: () => boolean;
  /** The model index of the next change. Undefined until an event reveals where the watch starts. */
  #at: number | undefined;
  /** All changes below this revision were delivered. */
  #next: number;

  constructor(model: Model, watched: Watched, wasDiskFull: () => boolean) {
    this.#model = model;
    this.#past = new ShownPast(model);
    this.#watched = watched;
    this.#wasDiskFull = wasDiskFull;
    this.#at = watched.from === undefined ? undefined : model.placeOf(watched.from);
    this.#next = watched.from ?? 0;
  }

  /** The revision from which another watch would resume without a gap; undefined before the first event. */
  get next(): number | undefined {
    return this.#at === undefined ? undefined : this.#next;
  }

  /** Whether it has received every change so far. */
  get isComplete(): boolean {
    return this.#at !== undefined && this.#wanted() === undefined;
  }

  onEvent(event: WatchEvent): void {
    if (event.kind === "progress") this.#onProgress(event.revision);
    else this.#onChange(event);
  }

  /** Called when the watch is rejected, for example because its start revision is compacted. */
  onRefused({ code }: Failure): void {
    if (code !== "compacted") return;
    const compacted = this.#compacted;
    demand(
      this.#next > 0 && compacted >= this.#next,
      "I22 only compacted revisions are refused",
      () =>
        `${this.#watched.name} was refused revision ${this.#next}, but the history is compacted only up to ${compacted}`,
    );
  }

  get #compacted(): number {
    const { compacted, floor = 0 } = this.#model.metaAt(this.#model.watermark);
    return this.#watched.isEtcd ? Math.max(compacted, floor - 1) : compacted;
  }

  #onProgress(revision: number): void {
    const { name, revisionFloor } = this.#watched;
    const last = this.#model.metaAt(this.#model.watermark).revision;
    demand(revision <= last, RULE, () => `${name} is at revision ${revision}, but the store is at ${last}`);
    if (this.#at === undefined) {
      const message = (): string =>
        `${name} begins after ${revision}, though a client had seen ${revisionFloor}`;
      demand(revision >= revisionFloor, "I28 a watch begins fresh", message);
      this.#at = this.#model.placeOf(revision + 1);
    }
    const wanted = this.#wanted();
    demand(
      wanted === undefined || wanted.change.revision > revision,
      RULE,
      () => `${name} got progress up to revision ${revision}, but has not received ${textOf(wanted)}`,
    );
    this.#next = Math.max(this.#next, revision + 1);
  }

  #onChange(event: Exclude<WatchEvent, { kind: "progress" }>): void {
    const { key, revision, previousRevision, previous, endsRevision } = event;
    const { name, isEtcd } = this.#watched;
    demand(
      this.#at !== undefined,
      RULE,
      () => `${name} received revision ${revision} before its starting point was known`,
    );
    const wanted = this.#wanted();
    const record = event.kind === "put" ? event.record : undefined;
    demand(
      wanted !== undefined &&
        wanted.key === keyText(key) &&
        wanted.change.revision === revision &&
        (isEtcd || wanted.change.previousRevision === previousRevision) &&
        (isEtcd || isSignedLike(wanted.change, event.time?.getTime(), event.author)) &&
        equalRecords(wanted.change.record, record),
      RULE,
      () => `${name} received ${keyText(key)}@${revision}; expected ${textOf(wanted)}`,
    );
    if (!isEtcd || previous !== undefined || revision > this.#compacted + 1)
      this.#checkPrevious(wanted, previous);
    this.#at += 1;
    const isLast = this.#wanted()?.change.revision !== revision;
    demand(
      endsRevision === isLast,
      RULE,
      () => `${name} was wrongly told that revision ${revision} ${endsRevision ? "ends" : "continues"}`,
    );
    this.#next = isLast ? revision + 1 : revision;
  }

  #checkPrevious({ key, change }: LoggedChange, previous: Parameters<typeof equalRecords>[0]): void {
    const before = this.#model.recordAtRevision(key, change.revision - 1);
    demand(
      equalRecords(previous, before) ||
        (previous === undefined && this.#mayLackPrevious(key, change.revision)),
      "I22 a watch delivers the right previous record",
      () =>
        `${this.#watched.name}: ${key}@${change.revision} came with a previous record of revision ${previous?.modRevision}`,
    );
  }

  /** A member that is short of space keeps no values for the keys that a range delete removes after it was compacted. */
  #mayLackPrevious(key: string, revision: number): boolean {
    const effective = this.#past.lastChangeOf(key, revision)?.revision ?? revision;
    const { compacted } = this.#model.metaAt(this.#model.watermark);
    return effective < revision && effective <= compacted && this.#wasDiskFull();
  }

  /** The next change that the watch must receive. */
  #wanted(): LoggedChange | undefined {
    for (; this.#at !== undefined; this.#at++) {
      const change = this.#model.changeAt(this.#at);
      if (change === undefined || change.key.startsWith(this.#watched.prefix)) return change;
    }
    return undefined;
  }
}

function textOf(wanted: LoggedChange | undefined): string {
  return wanted === undefined ? "nothing" : `${wanted.key}@${wanted.change.revision}`;
}

/** The successive watches of one machine's applications. */
export class MachineWatches {
  readonly prefix: string;
  readonly #model: Model;
  readonly #wasDiskFull: () => boolean;
  #track: WatchTrack | undefined;

  constructor(model: Model, prefix: string, wasDiskFull: () => boolean) {
    this.#model = model;
    this.#wasDiskFull = wasDiskFull;
    this.prefix = prefix;
  }

  /** The latest watch; undefined once its position was compacted. */
  get track(): WatchTrack | undefined {
    return this.#track;
  }

  begin(watched: Watched): WatchTrack {
    this.#track = new WatchTrack(this.#model, watched, this.#wasDiskFull);
    return this.#track;
  }

  /** Called when the position to resume from is compacted, so that the next watch starts afresh. */
  forget(): void {
    this.#track = undefined;
  }
}

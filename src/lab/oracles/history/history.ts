import { append } from "../../../core/base/lists.ts";

/** A client's request. The tag identifies a put's value and is unique within the history. */
export type Action =
  { readonly kind: "put"; readonly tag: string } | { readonly kind: "delete" } | { readonly kind: "get" };

/** A record as returned by a read. */
export interface SeenRecord {
  readonly tag: string;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
}

/** The result of an action. `revision` is the store revision in the response. */
export type Outcome =
  | {
      readonly kind: "put";
      readonly version: number;
      readonly createRevision: number;
      readonly revision: number;
    }
  | { readonly kind: "deleted"; readonly deleted: boolean; readonly revision: number }
  | { readonly kind: "read"; readonly record: SeenRecord | undefined; readonly revision: number }
  /** The write definitely did not execute, or the read got no response. */
  | { readonly kind: "not-applied"; readonly code: string }
  /** The write may be executed at most once, at any time after its invocation. */
  | { readonly kind: "unknown" };

export interface Operation {
  readonly client: string;
  readonly key: string;
  readonly action: Action;
  /** Positions in the total order of invocations and responses: a < b means that a happened before b. */
  readonly invoked: number;
  readonly returned: number;
  readonly outcome: Outcome;
  /** For display: ms since the history began. */
  readonly invokedMs: number;
  readonly returnedMs: number;
}

/** A linearizable read of all keys that begin with `prefix`, in order. */
export interface RangeRead {
  readonly client: string;
  readonly prefix: string;
  /** The last key scanned; undefined if the scan was complete. */
  readonly through: string | undefined;
  /** The records returned. All other scanned keys were absent. */
  readonly records: ReadonlyMap<string, SeenRecord>;
  readonly revision: number;
  readonly invoked: number;
  readonly returned: number;
  readonly invokedMs: number;
  readonly returnedMs: number;
}

export type RangeAnswer = Pick<RangeRead, "through" | "records" | "revision">;

export interface OpenRange extends Pick<RangeRead, "client" | "prefix" | "invoked" | "invokedMs"> {
  readonly revisionFloor: number;
}

export interface OpenOperation extends Omit<Operation, "returned" | "returnedMs" | "outcome"> {
  /** The highest revision that any client had observed at invocation. */
  readonly revisionFloor: number;
}

/** The description of a violation, and the key whose history shows it. */
export interface Violation {
  readonly key: string;
  readonly message: string;
}

/**
 * All client invocations and responses, in observed order. This order respects real time, since a request is recorded
 * before it is sent and a response after it is received. Revision order spans all keys, and is checked as responses
 * arrive.
 */
export class History {
  readonly #nowMs: () => number;
  readonly #byKey = new Map<string, Operation[]>();
  readonly #ranges = new Map<string, RangeRead[]>();
  readonly #taken = new Map<number, Operation>();
  #order = 0;
  #revisionMax = 0;
  #violations: Violation[] = [];
  #lastAcknowledgedInvoked = 0;
  readonly #counts = { acknowledgedWrites: 0, unknownWrites: 0, reads: 0 };

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get violations(): readonly Violation[] {
    return this.#violations;
  }

  /** The highest revision that any client has observed. */
  get revisionMax(): number {
    return this.#revisionMax;
  }

  /** The current position in the order of invocations and responses. */
  get order(): number {
    return this.#order;
  }

  /** The latest invocation position of any acknowledged write. */
  get lastAcknowledgedInvoked(): number {
    return this.#lastAcknowledgedInvoked;
  }

  get counts(): Readonly<Record<"acknowledgedWrites" | "unknownWrites" | "reads", number>> {
    return { ...this.#counts };
  }

  keys(): IterableIterator<string> {
    return this.#byKey.keys();
  }

  /** The completed operations on one key, in response order. */
  of(key: string): readonly Operation[] {
    return this.#byKey.get(key) ?? [];
  }

  invoke(client: string, key: string, action: Action): OpenOperation {
    this.#order += 1;
    const invokedMs = this.#nowMs();
    return { client, key, action, invoked: this.#order, invokedMs, revisionFloor: this.#revisionMax };
  }

  finish(open: OpenOperation, outcome: Outcome): void {
    this.#order += 1;
    const { client, key, action, invoked, invokedMs } = open;
    const returned = this.#order;
    const done = { client, key, action, invoked, returned, outcome, invokedMs, returnedMs: this.#nowMs() };
    append(this.#byKey, key, done);
    this.#count(done);
    const message = this.#revisionFault(done, open.revisionFloor);
    if (message !== undefined) this.#violations.push({ key, message });
  }

  /** The prefixes of all ranges that were read. */
  prefixes(): IterableIterator<string> {
    return this.#ranges.keys();
  }

  /** The completed range reads of a prefix, in response order. */
  rangesOf(prefix: string): readonly RangeRead[] {
    return this.#ranges.get(prefix) ?? [];
  }

  invokeRange(client: string, prefix: string): OpenRange {
    this.#order += 1;
    const invokedMs = this.#nowMs();
    return { client, prefix, invoked: this.#order, invokedMs, revisionFloor: this.#revisionMax };
  }

  /** Records a range read's response. Reads without a response are not recorded. */
  finishRange(open: OpenRange, answer: RangeAnswer): void {
    this.#order += 1;
    const { client, prefix, invoked, invokedMs, revisionFloor } = open;
    const times = { invoked, invokedMs, returned: this.#order, returnedMs: this.#nowMs() };
    append(this.#ranges, prefix, { client, prefix, ...answer, ...times });
    this.#counts.reads += 1;
    if (answer.revision < revisionFloor) {
      const message = `a range shows revision ${answer.revision}, after revision ${revisionFloor} was shown to a client`;
      this.#violations.push({ key: prefix, message });
    }
    this.#revisionMax = Math.max(this.#revisionMax, answer.revision);
  }

  #count({ invoked, outcome, action }: Operation): void {
    if (outcome.kind === "put" || outcome.kind === "deleted") {
      this.#counts.acknowledgedWrites += 1;
      this.#lastAcknowledgedInvoked = Math.max(this.#lastAcknowledgedInvoked, invoked);
    } else if (outcome.kind === "read") this.#counts.reads += 1;
    else if (outcome.kind === "unknown" && action.kind !== "get") this.#counts.unknownWrites += 1;
  }

  /**
   * Checks that the revisions of all keys form one order, and that this order respects real time. Returns the
   * violation, if any.
   */
  #revisionFault(done: Operation, floor: number): string | undefined {
    const { outcome } = done;
    if (outcome.kind === "not-applied" || outcome.kind === "unknown") return undefined;
    const { revision } = outcome;
    const hasTaken = outcome.kind === "put" || (outcome.kind === "deleted" && outcome.deleted);
    if (revision < floor)
      return `answered at revision ${revision}, after revision ${floor} was shown to a client`;
    if (hasTaken) {
      if (revision === floor)
        return `took revision ${revision}, which was shown to a client before it was invoked`;
      const other = this.#taken.get(revision);
      if (other !== undefined) return `took revision ${revision}, which a write of ${other.key} already has`;
      this.#taken.set(revision, done);
    }
    this.#revisionMax = Math.max(this.#revisionMax, revision);
    return undefined;
  }
}

/** One line per operation, in a format that other checkers accept. `t1` is -1 for an unknown outcome. */
export function historyLines(operations: readonly Operation[]): readonly string[] {
  const sorted = [...operations].sort((left, right) => left.invoked - right.invoked);
  return sorted.map(({ client, key, action, invoked, returned, outcome, invokedMs, returnedMs }) => {
    const isUnknown = outcome.kind === "unknown";
    const v = action.kind === "put" ? action.tag : undefined;
    const ms = [Math.round(invokedMs), Math.round(returnedMs)];
    const ok = isUnknown ? null : outcome.kind !== "not-applied";
    return JSON.stringify({
      c: client,
      op: action.kind,
      k: key,
      v,
      out: outcome,
      ok,
      t0: invoked,
      t1: isUnknown ? -1 : returned,
      ms,
    });
  });
}

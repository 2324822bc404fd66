import type { Conflict } from "../../../core/base/errors.ts";
import type { StepAnswer } from "../../../core/kv/arguments/operation-parts.ts";
import type { Operation, Result } from "../../../core/kv/command.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { Ended } from "../reference/model.ts";
import { demand } from "../violation.ts";

/** An operation that changes or reads the store atomically. Keys in `ended` are text. */
export type StoreOperation =
  | Operation
  | { readonly kind: "get"; readonly key: Uint8Array }
  | {
      readonly kind: "range";
      readonly start: Uint8Array;
      readonly end: Uint8Array | undefined;
      readonly limit?: number;
    }
  /** These keys have expired. */
  | { readonly kind: "ended"; readonly keys: readonly string[] };

export type StoreAnswer =
  | { readonly kind: "result"; readonly result: Result }
  | { readonly kind: "record"; readonly record: KeyRecord | undefined }
  /** The keys in the range, in ascending order. `more` is set if the limit truncated the result. */
  | {
      readonly kind: "range";
      readonly items: readonly { readonly key: Uint8Array; readonly record: KeyRecord }[];
      readonly more?: boolean;
    }
  /** A precondition failed. */
  | { readonly kind: "conflict"; readonly conflict: Conflict | undefined }
  /** The current value is invalid for this operation. */
  | { readonly kind: "bad-value" }
  | { readonly kind: "ended" };

export interface StoreCall {
  readonly client: string;
  readonly operation: StoreOperation;
  /** A sequential read may return any earlier state that includes everything its client has observed. */
  readonly level: "linearizable" | "sequential";
  /** Positions in the total order of invocations and responses. */
  readonly invoked: number;
  /** Undefined until a client receives the result. */
  returned: number | undefined;
  answer: StoreAnswer | undefined;
  /** The store revision in the response. Error responses have none. */
  revision: number | undefined;
  readonly revisionFloor: number;
}

/**
 * The invocations and responses of clients that run all operation types on a few shared keys, in observed order. Only
 * the log knows when a key expires, so an expiry is recorded as a call that the log makes. That call begins when its
 * slot is chosen, and ends before any client learns of its revision.
 */
export class CallLog {
  readonly #calls: StoreCall[] = [];
  #ending: StoreCall[] = [];
  /** The greatest revision that each client has seen. */
  readonly #toldTo = new Map<string, number>();
  readonly #taken = new Set<number>();
  #order = 0;
  #revisionMax = 0;

  /** In invocation order. */
  get calls(): readonly StoreCall[] {
    return this.#calls;
  }

  /** The highest revision that any client has observed. */
  get revisionMax(): number {
    return this.#revisionMax;
  }

  /** Call when any client receives a revision of the store. */
  onRevision(revision: number): void {
    this.#revisionMax = Math.max(this.#revisionMax, revision);
    const told = this.#ending.filter((call) => (call.revision ?? 0) <= revision);
    if (told.length === 0) return;
    this.#ending = this.#ending.filter((call) => !told.includes(call));
    for (const call of told) call.returned = this.#next();
  }

  invoke(client: string, operation: StoreOperation, level: StoreCall["level"] = "linearizable"): StoreCall {
    const call: StoreCall = {
      client,
      operation,
      level,
      invoked: this.#next(),
      returned: undefined,
      answer: undefined,
      revision: undefined,
      revisionFloor: level === "sequential" ? (this.#toldTo.get(client) ?? 0) : this.#revisionMax,
    };
    this.#calls.push(call);
    return call;
  }

  /**
   * `revision` is undefined if the response has none. `isOwn` is false if another client retried the request, so that
   * the caller's session has not seen the response.
   */
  finish(call: StoreCall, answer: StoreAnswer, revision: number | undefined, isOwn = true): void {
    if (revision !== undefined) {
      demand(
        revision >= call.revisionFloor,
        "revisions follow real-time order",
        () =>
          `${call.client} got a response at revision ${revision}, after a client had seen revision ${call.revisionFloor}`,
      );
      if (answer.kind === "result" && tookRevision(answer.result)) this.#take(call, revision);
      if (isOwn) this.#toldTo.set(call.client, Math.max(this.#toldTo.get(call.client) ?? 0, revision));
      this.onRevision(revision);
    }
    call.returned = this.#next();
    call.answer = answer;
    call.revision = revision;
  }

  /** Removes a request that definitely had no effect and revealed nothing. */
  drop(call: StoreCall): void {
    const at = this.#calls.lastIndexOf(call);
    if (at >= 0) this.#calls.splice(at, 1);
  }

  onEnded({ revision, keys }: Ended): void {
    const call = this.invoke("log", { kind: "ended", keys });
    call.answer = { kind: "ended" };
    call.revision = revision;
    this.#ending.push(call);
  }

  #take({ client, revisionFloor }: StoreCall, revision: number): void {
    demand(
      revision > revisionFloor && !this.#taken.has(revision),
      "a revision is taken once",
      () => `a change of ${client} took revision ${revision}, which was in use`,
    );
    this.#taken.add(revision);
  }

  #next(): number {
    this.#order += 1;
    return this.#order;
  }
}

/** Whether the response shows that the operation modified a key. */
function tookRevision(answer: Result | StepAnswer): boolean {
  switch (answer.kind) {
    case "put":
    case "put-all":
      return true;
    case "delete":
      return answer.deleted;
    case "delete-range":
    case "clear-range":
      return answer.count > 0;
    case "modify":
      return answer.changed;
    case "txn":
      return answer.answers.some(tookRevision);
    default:
      return false;
  }
}

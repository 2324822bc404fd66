import type { TxnAnswer } from "../../../client/replies.ts";
import { assert, present } from "../../../core/base/assert.ts";
import { compareBytes } from "../../../core/base/bytes.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { intervalOf, isBelow, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type {
  KeyValue,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { writeOf } from "./request-checks.ts";
import { firstKeys, select } from "./selection.ts";
import type { DoorCall } from "./service.ts";
import { type Part, View } from "./view.ts";

/** What the store says about a transaction, or about a nested one. */
export interface TxnResult {
  readonly succeeded: boolean;
  readonly answers: readonly TxnAnswer[];
}

/** An operation that ran. */
export interface Step {
  readonly operation: RequestOp;
  readonly answer: TxnAnswer;
}

function branchOf(request: TxnRequest, { succeeded, answers }: TxnResult): Step[] {
  return (succeeded ? request.success : request.failure).map((operation, index) => {
    return { operation, answer: present(answers[index], "the store answers each step") };
  });
}

/** The ranges, puts and deletes that ran, in their order. */
export function stepsOf(request: TxnRequest, outcome: TxnResult): Step[] {
  return branchOf(request, outcome).flatMap((step) => {
    const { operation, answer } = step;
    return operation.requestTxn && answer.kind === "txn" ? stepsOf(operation.requestTxn, answer) : step;
  });
}

/**
 * Builds etcd's reply to a transaction that has run, by reading the past. A transaction changes each key at most once. So
 * a step sees the transaction's revision where earlier steps have written, and elsewhere the revision before.
 */
export class TxnReply {
  readonly #call: DoorCall;
  readonly #request: TxnRequest;
  readonly #outcome: TxnResult;
  readonly #steps: readonly Step[];
  /** The index of the first step that changed a key; -1 if none did. */
  readonly #firstChange: number;
  readonly #before: number;
  readonly #after: number;

  constructor(call: DoorCall, request: TxnRequest, outcome: TxnResult & { readonly revision: number }) {
    this.#call = call;
    this.#request = request;
    this.#outcome = outcome;
    this.#steps = stepsOf(request, outcome);
    this.#firstChange = this.#steps.findIndex(({ answer }) => answer.kind === "put" || deletedBy(answer) > 0);
    this.#after = outcome.revision;
    this.#before = outcome.revision - (this.hasChanged ? 1 : 0);
  }

  get hasChanged(): boolean {
    return this.#firstChange >= 0;
  }

  async build(): Promise<Sparse<TxnResponse>> {
    const responses = (
      await Promise.all(this.#steps.map((step, index) => this.#respond(step, index)))
    ).values();
    const nested = (request: TxnRequest, outcome: TxnResult): Sparse<TxnResponse> => ({
      header: {},
      succeeded: outcome.succeeded,
      responses: branchOf(request, outcome).map(({ operation: { requestTxn }, answer }) =>
        requestTxn && answer.kind === "txn"
          ? { responseTxn: nested(requestTxn, answer) }
          : present(responses.next().value, "each step has a response"),
      ),
    });
    return { ...nested(this.#request, this.#outcome), header: this.#call.header(this.#after) };
  }

  async #respond({ operation, answer }: Step, index: number): Promise<Sparse<ResponseOp>> {
    const { requestRange, requestPut, requestDeleteRange } = operation;
    // As in etcd, this header has only the revision, which rises with the first change.
    const header = { revision: index >= this.#firstChange ? this.#after : this.#before };
    if (requestRange !== undefined) {
      const view = this.#view(intervalOf(requestRange), index, requestRange.revision);
      return { responseRange: { header, ...(await select(requestRange, view, this.#call)) } };
    }
    const write = requestPut ?? requestDeleteRange;
    assert(write !== undefined, "an empty operation was refused");
    const replaced = answer.kind === "put" ? Math.min(1, answer.version - 1) : deletedBy(answer);
    const prevKvs = write.prevKv && replaced > 0 ? await this.#replaced(operation, index, replaced) : [];
    return requestPut === undefined
      ? { responseDeleteRange: { header, deleted: replaced, prevKvs } }
      : { responsePut: { header, prevKv: prevKvs[0] } };
  }

  async #replaced(operation: RequestOp, index: number, wanted: number): Promise<KeyValue[]> {
    const view = this.#view(writeOf(operation), index, 0);
    return (await firstKeys(view, { wanted, keysOnly: false }, this.#call)).kvs;
  }

  /** The keys as they were right before the step at `index`, or at `revision` if that is above 0. */
  #view(interval: KeyInterval | undefined, index: number, revision: number): View {
    if (interval === undefined) return new View(this.#call, []);
    if (revision > 0) return new View(this.#call, [{ ...interval, revision }]);
    const writesIn = (steps: readonly Step[]): KeyInterval[] =>
      steps.flatMap(({ operation }) => writeOf(operation) ?? []).filter((write) => overlap(write, interval));
    const isFinal = writesIn(this.#steps.slice(index)).length === 0;
    return new View(
      this.#call,
      this.#parts(interval, isFinal ? [interval] : writesIn(this.#steps.slice(0, index))),
      // A known revision needs no quorum. But a follower learns of a new one sooner by asking than by waiting.
      this.hasChanged ? "linearizable" : "stale",
    );
  }

  /** Cuts an interval at the bounds of the `written` ones, which all overlap it. */
  #parts({ start: first, end }: KeyInterval, written: KeyInterval[]): Part[] {
    const parts: Part[] = [];
    let start: Uint8Array | undefined = first;
    const extendTo = (bound: Uint8Array | undefined, revision: number): void => {
      const stop = bound !== undefined && isBelow(bound, end) ? bound : end;
      if (start === undefined || !isBelow(start, stop)) return;
      parts.push({ start, end: stop, revision });
      start = stop;
    };
    for (const write of written.sort((left, right) => compareBytes(left.start, right.start))) {
      extendTo(write.start, this.#before);
      extendTo(write.end, this.#after);
    }
    extendTo(end, this.#before);
    return parts;
  }
}

function deletedBy(answer: TxnAnswer): number {
  if (answer.kind === "delete") return answer.deleted ? 1 : 0;
  return answer.kind === "delete-range" ? answer.count : 0;
}

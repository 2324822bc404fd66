import { assert, present } from "../../../core/base/assert.ts";
import { compareBytes } from "../../../core/base/bytes.ts";
import type { StepAnswer } from "../../../core/kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { hasChanged, revisionBefore } from "../../../core/kv/operations/txn/txn-steps.ts";
import { asPrevKvs } from "../../../core/wire/clients/etcd-page.ts";
import type { Page } from "../../../core/wire/port-codec.ts";
import { intervalOf, isBelow, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type {
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { writeOf } from "./request-checks.ts";
import { allPages, select } from "./selection.ts";
import type { EtcdCall } from "./service.ts";
import { ALL, type Part, View } from "./view.ts";

/** The store's result for a top-level or nested transaction. */
export interface TxnResult {
  readonly succeeded: boolean;
  readonly answers: readonly StepAnswer[];
}

/** The pages returned with the node's response, keyed by the compare or operation that requested them. */
export type FirstPages = ReadonlyMap<object | undefined, Page>;

type Outcome = TxnResult & { readonly revision: number };

/** An executed operation. */
interface Step {
  readonly operation: RequestOp;
  readonly answer: StepAnswer;
  /** Its entry in the response, filled in once the keys are read. */
  readonly response: Sparse<ResponseOp>;
}

/** Appends the executed ranges, puts and deletes to `steps`, in order. Returns their enclosing response. */
function unfold(request: TxnRequest, { succeeded, answers }: TxnResult, steps: Step[]): Sparse<TxnResponse> {
  const responses = (succeeded ? request.success : request.failure).map((operation, index) => {
    const answer = present(answers[index], "the store answers each step");
    if (operation.requestTxn && answer.kind === "txn")
      return { responseTxn: unfold(operation.requestTxn, answer, steps) };
    const response = {};
    steps.push({ operation, answer, response });
    return response;
  });
  return { header: {}, succeeded, responses };
}

/**
 * Reconstructs the etcd response for an executed transaction from the history. A transaction changes each key at most
 * once. So a step sees the transaction's revision where earlier steps have written, and elsewhere the revision before.
 */
export class TxnReply {
  readonly #call: EtcdCall;
  readonly #reply: Sparse<TxnResponse>;
  readonly #first: FirstPages;
  readonly #steps: Step[] = [];
  /** The index of the first step that changed a key; -1 if none did. */
  readonly #firstChange: number;
  readonly #before: number;
  readonly #after: number;

  constructor(call: EtcdCall, request: TxnRequest, outcome: Outcome, first: FirstPages) {
    this.#call = call;
    this.#first = first;
    this.#reply = unfold(request, outcome, this.#steps);
    this.#firstChange = this.#steps.findIndex(({ answer }) => hasChanged(answer));
    this.#after = outcome.revision;
    this.#before = revisionBefore(outcome);
  }

  async build(): Promise<Sparse<TxnResponse>> {
    const responses = await Promise.all(this.#steps.map((step, index) => this.#respond(step, index)));
    for (const [index, { response }] of this.#steps.entries()) Object.assign(response, responses[index]);
    return Object.assign(this.#reply, { header: this.#call.header(this.#after) });
  }

  async #respond({ operation, answer }: Step, index: number): Promise<Sparse<ResponseOp>> {
    const { requestRange, requestPut, requestDeleteRange } = operation;
    // As in etcd, this header contains only the revision, which is incremented by the first write.
    const header = { revision: index >= this.#firstChange ? this.#after : this.#before };
    if (requestRange !== undefined) {
      const view = this.#view(operation, index);
      return { responseRange: { header, ...(await select(requestRange, view, this.#call)) } };
    }
    const write = requestPut ?? requestDeleteRange;
    assert(write !== undefined, "an empty operation was refused");
    const replaced = answer.kind === "put" ? answer.version - 1 : deletedBy(answer);
    const view = write.prevKv && replaced > 0 ? this.#view(operation, index) : undefined;
    const pages = view ? await allPages(view, { limit: ALL, keysOnly: false }) : [];
    // A put's `prev_kv` uses the same protobuf tag as a page's keys.
    const response = { header, encoded: requestPut ? pages : pages.map(asPrevKvs) };
    if (requestPut !== undefined) return { responsePut: response };
    assert(view === undefined || view.seen === replaced, "a delete shows the keys that it has deleted");
    return { responseDeleteRange: { ...response, deleted: replaced } };
  }

  /** The keys of step `index` as of just before that step, unless it specifies a revision. */
  #view(operation: RequestOp, index: number): View {
    const { requestRange: range } = operation;
    const interval = range ? intervalOf(range) : writeOf(operation);
    if (interval === undefined) return new View(this.#call, []);
    if (range && range.revision > 0) return new View(this.#call, [{ ...interval, revision: range.revision }]);
    const writesIn = (steps: readonly Step[]): KeyInterval[] =>
      steps.flatMap((step) => writeOf(step.operation) ?? []).filter((write) => overlap(write, interval));
    const isFinal = writesIn(this.#steps.slice(index)).length === 0;
    const parts = this.#parts(interval, isFinal ? [interval] : writesIn(this.#steps.slice(0, index)));
    const first = this.#first.get(operation);
    return new View(
      this.#call,
      parts,
      parts.length === 1 && parts[0]?.revision === first?.readAt ? first : undefined,
    );
  }

  /** Splits an interval at the bounds of the `written` ones, which all overlap it. */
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

function deletedBy(answer: StepAnswer): number {
  if (answer.kind === "delete") return answer.deleted ? 1 : 0;
  return answer.kind === "delete-range" ? answer.count : 0;
}

// Each transaction takes one request to the node. A read-write transaction becomes a single store operation that
// returns no records. A read-only one bypasses the log, and the listener evaluates its compares at one revision. Either
// way, the response is built from the first page of each range and previous value, which the node attaches.

import { assert } from "../../../core/base/assert.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import type { StepAnswer } from "../../../core/kv/arguments/operation-parts.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { holds } from "../../../core/kv/operations/txn/compare.ts";
import { hasChanged } from "../../../core/kv/operations/txn/txn-steps.ts";
import type { Page, PageQuery } from "../../../core/wire/port-codec.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, isOneKey, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type {
  Compare,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { checkRevision, type Readable, readable } from "./floor.ts";
import { writeOf } from "./request-checks.ts";
import { readingOf } from "./selection.ts";
import type { EtcdCall } from "./service.ts";
import { type FirstPages, TxnReply, type TxnResult } from "./txn-reply.ts";
import { leavesOf, operationOf, testsOf } from "./txn-request.ts";
import { ALL, View } from "./view.ts";

/** Page queries, keyed by the compare or operation that needs them. */
type Queries = Map<object, PageQuery>;

const UNCHANGED: StepAnswer = { kind: "delete-range", count: 0 };

/** Whether the transaction is non-empty and contains only serializable ranges, which need no leader. */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ requestRange }) => requestRange?.serializable);
}

/** Executes a validated transaction. */
export async function txn(request: TxnRequest, call: EtcdCall): Promise<Sparse<TxnResponse>> {
  const [ifHeld, otherwise] = [leavesOf(request.success), leavesOf(request.failure)];
  const operations = ifHeld.concat(otherwise);
  if (!operations.some(writeOf)) {
    const outcome = await dryRun(request, call, queriesOf(operations));
    return new TxnReply(call, request, outcome, outcome.first).build();
  }
  // An unreadable revision in the executed branch fails the transaction before any write.
  if (operations.some(({ requestRange }) => (requestRange?.revision ?? 0) > 0))
    await dryRun(request, call, new Map());
  const deletesRange = operations.some(({ requestDeleteRange }) => requestDeleteRange?.rangeEnd.length);
  const [success, failure] = [queriesOf(ifHeld), queriesOf(otherwise)];
  const pages = { success: [...success.values()], failure: [...failure.values()] };
  const port = deletesRange ? call.port.with(call.rangeDeleteOptions) : call.port;
  const result = await port.execute(operationOf(request, operations), pages).catch((error: unknown) => {
    throw hasCode(error, "condition_failed") ? etcdError("keyNotFound") : error;
  });
  const first = firstPages(result.succeeded ? success : failure, result.pages);
  return await new TxnReply(call, request, result, first).build().catch((error: unknown) => {
    // Every other error would imply that nothing was written.
    throw result.answers.some(hasChanged) ? etcdError("timeout") : error;
  });
}

/** The first page of each operation's response. */
function queriesOf(operations: readonly RequestOp[]): Queries {
  const queries: Queries = new Map();
  for (const [index, operation] of operations.entries()) {
    const { requestRange: range, requestPut, requestDeleteRange } = operation;
    const isShown = range ? range.revision <= 0 : (requestPut ?? requestDeleteRange)?.prevKv;
    const interval = isShown ? (range ? intervalOf(range) : writeOf(operation)) : undefined;
    if (interval === undefined) continue;
    const { limit, keysOnly } = range ? readingOf(range) : { limit: ALL, keysOnly: false };
    const isBefore = operations.slice(index).some((later) => overlap(writeOf(later), interval));
    const counts = range !== undefined && !isOneKey(range);
    const { start, end } = interval;
    queries.set(operation, {
      start,
      end,
      limit: Math.min(limit, RANGE_PAGE_KEYS_MAX),
      keysOnly,
      counts,
      isBefore,
    });
  }
  return queries;
}

/** The node returns an empty page if the revision has since been compacted. */
function firstPages(queries: Queries, pages: readonly Page[]): FirstPages {
  assert(pages.length <= queries.size, "the node sends only the pages that were asked for");
  const askers = [...queries.keys()];
  return new Map(pages.flatMap((page, index) => (page.readAt < page.oldest ? [] : [[askers[index], page]])));
}

/** Evaluates the branches at the current revision without writing. Throws if one of their ranges is unreadable. */
async function dryRun(request: TxnRequest, call: EtcdCall, ofRanges: Queries) {
  const queries: Queries = new Map();
  for (const compare of comparesOf(request)) {
    const interval = intervalOf(compare);
    const page = { limit: isOneKey(compare) ? 1 : RANGE_PAGE_KEYS_MAX, counts: false, isBefore: false };
    if (interval) queries.set(compare, { ...interval, ...page, keysOnly: compare.target !== "VALUE" });
  }
  for (const [range, query] of ofRanges) queries.set(range, query);
  const consistency = isSerializable(request) ? call.serializable : undefined;
  const revisions = await readable(call, consistency, { success: [...queries.values()], failure: [] });
  const state = { ...revisions, first: firstPages(queries, revisions.pages) };
  return { ...state, ...(await choose(request, call, state)) };
}

function comparesOf({ compare, success, failure }: TxnRequest): readonly Compare[] {
  return compare.concat(
    ...[...success, ...failure].map(({ requestTxn }) => (requestTxn ? comparesOf(requestTxn) : [])),
  );
}

async function choose(
  request: TxnRequest,
  call: EtcdCall,
  state: Readable & { first: FirstPages },
): Promise<TxnResult> {
  let succeeded = true;
  for (const compare of request.compare) {
    const interval = intervalOf(compare);
    const parts = interval ? [{ ...interval, revision: state.revision }] : [];
    succeeded &&= await holdsIn(compare, new View(call, parts, state.first.get(compare)));
  }
  const answers: StepAnswer[] = [];
  for (const { requestRange, requestTxn } of succeeded ? request.success : request.failure) {
    checkRevision(requestRange?.revision ?? 0, state);
    answers.push(requestTxn ? { kind: "txn", ...(await choose(requestTxn, call, state)) } : UNCHANGED);
  }
  return { succeeded, answers };
}

/** As in the store, a compare must hold for every key, and an empty range counts as one absent key. */
async function holdsIn(compare: Compare, view: View): Promise<boolean> {
  const tests = testsOf(compare);
  const holdsFor = (record?: KeyRecord): boolean => tests.every((test) => holds(test, record, () => record));
  for await (const kvs of view.records(compare.target !== "VALUE"))
    if (!kvs.every((kv) => holdsFor({ ...kv, ...leaseIdsOf(kv.lease) }))) return false;
  return view.seen > 0 || holdsFor();
}

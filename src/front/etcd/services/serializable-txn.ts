import { compareBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { related } from "../../../core/kv/operations/txn/compare.ts";
import { intervalOf, type KeyRange } from "../../../system/etcd-protocol/intervals.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type {
  Compare,
  KeyValue,
  TxnRequest,
  TxnResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { readable, revisionError } from "./floor.ts";
import { select } from "./selection.ts";
import type { DoorCall } from "./service.ts";
import { RELATIONS } from "./txn-request.ts";
import { View } from "./view.ts";

const ABSENT: KeyValue = {
  key: EMPTY_BYTES,
  value: EMPTY_BYTES,
  version: 0,
  createRevision: 0,
  modRevision: 0,
  lease: 0n,
};

/** The key's property minus the one in the compare. */
const DIFFERENCES: Record<Compare["target"], (kv: KeyValue, compare: Compare) => number> = {
  VERSION: (kv, { version = 0 }) => kv.version - version,
  CREATE: (kv, { createRevision = 0 }) => kv.createRevision - createRevision,
  MOD: (kv, { modRevision = 0 }) => kv.modRevision - modRevision,
  LEASE: (kv, { lease = 0n }) => Number(kv.lease - lease),
  VALUE: (kv, { value = EMPTY_BYTES }) => compareBytes(kv.value, value),
};

/** Whether the transaction has operations, and all of them are serializable ranges. */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ requestRange }) => requestRange?.serializable);
}

/** Answers such a transaction from one revision of the node's own state, so it needs no leader. */
export async function serializableTxn(request: TxnRequest, call: DoorCall): Promise<Sparse<TxnResponse>> {
  const revisions = await readable(call, call.serializable);
  const { revision } = revisions;
  let succeeded = true;
  for (const compare of request.compare) succeeded &&= await holds(compare, viewOf(compare, revision, call));
  const ranges = (succeeded ? request.success : request.failure).flatMap(
    ({ requestRange }) => requestRange ?? [],
  );
  const responses = [];
  for (const range of ranges) {
    const refusal = revisionError(range.revision, revisions);
    if (refusal !== undefined) throw refusal;
    const view = viewOf(range, range.revision > 0 ? range.revision : revision, call);
    responses.push({ responseRange: { header: { revision }, ...(await select(range, view, call)) } });
  }
  return { header: call.header(revision), succeeded, responses };
}

function viewOf(keys: KeyRange, revision: number, call: DoorCall): View {
  const interval = intervalOf(keys);
  return new View(call, interval === undefined ? [] : [{ ...interval, revision }], call.serializable);
}

/** A compare must hold for every key. Without a key it sees zeros, and no value. */
async function holds(compare: Compare, view: View): Promise<boolean> {
  const { target, result } = compare;
  const holdsFor = (kv: KeyValue): boolean => related(DIFFERENCES[target](kv, compare), RELATIONS[result]);
  let hasKeys = false;
  for await (const items of view.pages(Number.POSITIVE_INFINITY, target !== "VALUE")) {
    if (!items.every(({ key, record }) => holdsFor(keyValueOf(key, record)))) return false;
    hasKeys ||= items.length > 0;
  }
  return hasKeys || (target !== "VALUE" && holdsFor(ABSENT));
}

import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { etcdError, isEtcdError } from "../../../system/etcd-protocol/errors.ts";
import { boundsOf, intervalOf, isOneKey } from "../../../system/etcd-protocol/intervals.ts";
import type {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RequestOp,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { ListCounts } from "./list-counts.ts";
import { checkAccess, checkPermitted } from "./permissions.ts";
import { range } from "./range.ts";
import { rangeParts } from "./range-stream.ts";
import { checkKey, checkPut, checkTxn } from "./request-checks.ts";
import { isSerializable, serializableTxn } from "./serializable-txn.ts";
import type { DoorCall, Service } from "./service.ts";
import { txn } from "./txn.ts";

/** etcd's service KV. It refuses a transaction with more operations than this. */
export function kvService(txnOperationsMax: number): Service<"KV"> {
  const lists = new ListCounts();
  return {
    async Range(request, call) {
      checkKey(request);
      if (call.rights) checkAccess(call.rights, "read", request);
      return await range(request, call, lists);
    },
    async *RangeStream(request, call) {
      checkKey(request);
      if (call.rights) checkAccess(call.rights, "read", request);
      for await (const rangeResponse of rangeParts(request, call, lists)) yield { rangeResponse };
    },
    Put: put,
    DeleteRange: deleteRange,
    async Txn(request, call) {
      checkTxn(request, txnOperationsMax);
      checkPermitted(request, call.rights);
      return await (isSerializable(request) ? serializableTxn : txn)(request, call);
    },
    Compact: compact,
  };
}

async function put(request: PutRequest, call: DoorCall): Promise<Sparse<PutResponse>> {
  checkPut(request);
  const { key, value, lease } = request;
  const leaseId = lease === 0n ? undefined : leaseIdsOf(lease).leaseId;
  if (request.prevKv || request.ignoreValue || request.ignoreLease) return putInTxn(request, leaseId, call);
  const options = leaseId === undefined ? call.options : { ...call.options, leaseId };
  return { header: call.header((await call.client.put(key, value, options)).revision) };
}

async function putInTxn(
  request: PutRequest,
  leaseId: number | undefined,
  call: DoorCall,
): Promise<Sparse<PutResponse>> {
  try {
    const { header, responsePut } = await alone({ requestPut: request }, call);
    return { ...responsePut, header };
  } catch (error) {
    // Outside a transaction, etcd looks for the lease before it looks for the key.
    if (leaseId === undefined || !isEtcdError(error, "keyNotFound")) throw error;
    throw (await call.client.lease(leaseId, call.options)).lease ? error : etcdError("leaseNotFound");
  }
}

async function deleteRange(
  request: DeleteRangeRequest,
  call: DoorCall,
): Promise<Sparse<DeleteRangeResponse>> {
  checkKey(request);
  const interval = intervalOf(request);
  if (request.prevKv || interval === undefined) {
    const { header, responseDeleteRange } = await alone({ requestDeleteRange: request }, call);
    return { ...responseDeleteRange, header };
  }
  if (isOneKey(request)) {
    const { revision, deleted } = await call.client.delete(request.key, call.options);
    return { header: call.header(revision), deleted: deleted ? 1 : 0 };
  }
  const { revision, count } = await call.auditedClient.deleteRange({
    ...call.rangeDeleteOptions,
    ...boundsOf(interval),
  });
  return { header: call.header(revision), deleted: count };
}

/** Runs one operation as a transaction. */
async function alone(operation: RequestOp, call: DoorCall) {
  const request = { compare: [], success: [operation], failure: [] };
  checkPermitted(request, call.rights);
  const { header, responses } = await txn(request, call);
  return { header, ...responses?.[0] };
}

/** Moves only the floor, so kvd's own clients keep their history for as long as there is space for it. */
async function compact({ revision: wanted }: CompactionRequest, call: DoorCall): Promise<CompactionResponse> {
  if (wanted < 0) throw etcdError("compacted");
  if (!Number.isSafeInteger(wanted)) throw etcdError("futureRevision");
  const { revision, previousFloor } = await call.auditedClient.raiseFloor(wanted, call.options);
  if (wanted > revision) throw etcdError("futureRevision");
  if (previousFloor > 0 && wanted <= previousFloor) throw etcdError("compacted");
  return { header: call.header(revision) };
}

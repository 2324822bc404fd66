import { BOUNDS } from "../../../core/base/bounds.ts";
import { clearOperation } from "../../../core/calls/clear.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { etcdError, isEtcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, isOneKey } from "../../../system/etcd-protocol/intervals.ts";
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
import { findLease } from "./lease-service.ts";
import { ListCounts } from "./list-counts.ts";
import { checkAccess, checkPermitted } from "./permissions.ts";
import { range, rangeParts } from "./range.ts";
import { checkKey, checkPut, checkTxn } from "./request-checks.ts";
import type { EtcdCall, Service } from "./service.ts";
import { txn } from "./txn.ts";
import { putStep } from "./txn-request.ts";

/** etcd's KV service. Transactions that exceed the given operation limit are rejected. */
export function kvService(txnOperationsMax: number, bounds = BOUNDS): Service<"KV"> {
  const lists = new ListCounts(bounds);
  return {
    async Range(request, call) {
      checkKey(request);
      if (call.rights) checkAccess(call.rights, "read", request);
      return await range(request, call, lists);
    },
    RangeStream(request, call) {
      checkKey(request);
      if (call.rights) checkAccess(call.rights, "read", request);
      return rangeParts(request, call, lists);
    },
    Put: put,
    DeleteRange: deleteRange,
    async Txn(request, call) {
      checkTxn(request, txnOperationsMax);
      checkPermitted(request, call.rights);
      return await txn(request, call);
    },
    Compact: compact,
  };
}

async function put(request: PutRequest, call: EtcdCall): Promise<Sparse<PutResponse>> {
  checkPut(request);
  const step = putStep(request);
  if (step.kind === "put" && !request.prevKv)
    return { header: call.header((await call.port.execute(step)).revision) };
  try {
    const { header, responsePut } = await alone({ requestPut: request }, call);
    return { ...responsePut, header };
  } catch (error) {
    // Outside a transaction, etcd checks the lease before the key.
    if (request.lease === 0n || !isEtcdError(error, "keyNotFound")) throw error;
    throw (await findLease(request.lease, call)).lease ? error : etcdError("leaseNotFound");
  }
}

async function deleteRange(
  request: DeleteRangeRequest,
  call: EtcdCall,
): Promise<Sparse<DeleteRangeResponse>> {
  checkKey(request);
  const interval = intervalOf(request);
  if (request.prevKv || interval === undefined) {
    const { header, responseDeleteRange } = await alone({ requestDeleteRange: request }, call);
    return { ...responseDeleteRange, header };
  }
  if (isOneKey(request)) {
    const { revision, deleted } = await call.port.execute({
      kind: "delete",
      key: request.key,
      previous: false,
    });
    return { header: call.header(revision), deleted: deleted ? 1 : 0 };
  }
  const { revision, count } = await clear(interval, call);
  return { header: call.header(revision), deleted: count };
}

/** Waits until the last key is removed, so that the caller's next read does not block. */
async function clear(interval: KeyInterval, call: EtcdCall) {
  const result = await call.port
    .with(call.rangeDeleteOptions)
    .execute(clearOperation(interval, { limit: 0 }));
  // The delete has succeeded even if this read fails, so the response must still arrive in time.
  const port = call.port.with({
    rights: undefined,
    timeoutMs: Math.ceil(0.8 * call.rangeDeleteOptions.timeoutMs),
  });
  if (result.lastKey) await port.read({ kind: "get", key: result.lastKey }).catch(() => undefined);
  return result;
}

/** Runs one operation as a transaction. */
async function alone(operation: RequestOp, call: EtcdCall) {
  const request = { compare: [], success: [operation], failure: [] };
  checkPermitted(request, call.rights);
  const { header, responses } = await txn(request, call);
  return { header, ...responses?.[0] };
}

/** Only advances the floor, so native clients keep their history while space permits. */
async function compact({ revision: wanted }: CompactionRequest, call: EtcdCall): Promise<CompactionResponse> {
  if (wanted < 0) throw etcdError("compacted");
  if (!Number.isSafeInteger(wanted)) throw etcdError("futureRevision");
  const { revision, previousFloor } = await call.port.execute({ kind: "raise-floor", revision: wanted });
  if (wanted > revision) throw etcdError("futureRevision");
  if (previousFloor > 0 && wanted <= previousFloor) throw etcdError("compacted");
  return { header: call.header(revision) };
}

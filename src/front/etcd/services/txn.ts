import type { TxnRequest as StoreTxn } from "../../../client/arguments/txn.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { TxnRequest, TxnResponse } from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { readable, revisionError } from "./floor.ts";
import type { DoorCall } from "./service.ts";
import { stepsOf, TxnReply, type TxnResult } from "./txn-reply.ts";
import { operationsOf, storeTxn } from "./txn-request.ts";

/** Runs a checked transaction as one write of the store, and then reads the records that its reply needs. */
export async function txn(request: TxnRequest, call: DoorCall): Promise<Sparse<TxnResponse>> {
  const operations = operationsOf(request);
  const revisions = operations.flatMap(({ requestRange }) => requestRange?.revision ?? []);
  if (revisions.some((revision) => revision > 0)) await checkRevisions(request, revisions, call);
  const deletesRange = operations.some(({ requestDeleteRange }) => requestDeleteRange?.rangeEnd.length);
  const options = deletesRange ? call.rangeDeleteOptions : call.options;
  const reply = new TxnReply(call, request, await run(storeTxn(request), call, options));
  return reply.build().catch((error: unknown) => {
    // Every other error would promise that nothing was written.
    throw reply.hasChanged ? etcdError("timeout") : error;
  });
}

/** A range at a revision that cannot be read fails the transaction before it writes, but only if its branch runs. */
async function checkRevisions(request: TxnRequest, wanted: readonly number[], call: DoorCall): Promise<void> {
  const revisions = await readable(call);
  if (wanted.every((revision) => revisionError(revision, revisions) === undefined)) return;
  const outcome = await run(storeTxn(request, { isDryRun: true }), call, call.options);
  for (const { operation } of stepsOf(request, outcome)) {
    const refusal = revisionError(operation.requestRange?.revision ?? 0, revisions);
    if (refusal !== undefined) throw refusal;
  }
}

async function run(
  request: StoreTxn,
  call: DoorCall,
  options: DoorCall["options"],
): Promise<TxnResult & { readonly revision: number }> {
  // The store refuses such a transaction, and etcd answers it.
  if (namesNoKey(request)) return { ...emptyOutcome(request), revision: (await readable(call)).revision };
  return call.auditedClient.txn(request, options).catch((error: unknown) => {
    throw hasCode(error, "condition_failed") ? etcdError("keyNotFound") : error;
  });
}

function namesNoKey({ if: compares = [], do: steps = [], else: otherwise = [] }: StoreTxn): boolean {
  return (
    compares.length === 0 && [...steps, ...otherwise].every((step) => "txn" in step && namesNoKey(step.txn))
  );
}

function emptyOutcome({ do: steps = [] }: StoreTxn): TxnResult {
  const nested = steps.flatMap((step) => ("txn" in step ? step.txn : []));
  return { succeeded: true, answers: nested.map((inner) => ({ kind: "txn", ...emptyOutcome(inner) })) };
}

import { hasCode, KvdError } from "../base/errors.ts";
import { TXN_KEYS_MAX } from "../base/limits.ts";
import type { OperationOf } from "../kv/command.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import type { IdOptions } from "./request-id.ts";
import { parseRequestId } from "./request-id.ts";

/** The command that deletes a range of any size, or its first `limit` keys. */
export function clearOperation(
  { start, end }: KeyInterval,
  {
    limit,
    stepKeys = TXN_KEYS_MAX,
    scope,
  }: { limit: number; stepKeys?: number | undefined; scope?: Uint8Array | undefined },
): OperationOf<"clear-range"> {
  return { kind: "clear-range", start, end, limit: Number.isFinite(limit) ? limit : 0, stepKeys, scope };
}

/**
 * A cluster refuses that command until all of its members run 0.5.0, and the caller then sends the steps itself. If
 * either command may have been executed, the other reuses its ID. The cluster thus executes only one of them, and a
 * retry returns that one's response.
 */
export async function clearOrStep<Cleared, Stepped>(
  named: IdOptions,
  clear: (id: IdOptions) => Promise<Cleared>,
  step: (id: IdOptions) => Promise<Stepped>,
): Promise<Cleared | Stepped> {
  try {
    return await clear(named);
  } catch (error) {
    if (hasCode(error, "sequence_reused")) return step(named);
    if (!hasCode(error, "bad_request") || !(error instanceof KvdError)) throw error;
    const requestId = error.failure.outcome === "unknown" ? parseRequestId(error.requestId ?? "") : undefined;
    const id = requestId === undefined || named.identity !== undefined ? named : { requestId };
    return step(id).catch((next: unknown) =>
      hasCode(next, "sequence_reused") ? clear(id) : Promise.reject(next),
    );
  }
}

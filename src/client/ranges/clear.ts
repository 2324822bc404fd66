import { hasCode, KvdError } from "../../core/base/errors.ts";
import { TXN_KEYS_MAX } from "../../core/base/limits.ts";
import type { OperationOf } from "../../core/kv/command.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";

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

/** A cluster refuses that command until all of its members run 0.5.0. The caller then has to send the steps itself. */
export function ignoreOlderCluster(error: unknown): undefined {
  const isRefused =
    hasCode(error, "bad_request") && error instanceof KvdError && error.failure.outcome === "not_applied";
  if (!isRefused) throw error;
  return undefined;
}

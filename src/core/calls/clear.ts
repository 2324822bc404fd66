import { TXN_KEYS_MAX } from "../base/limits.ts";
import type { OperationOf } from "../kv/command.ts";
import type { KeyInterval } from "../kv/key-record.ts";

/** The command that deletes a range of any size, or its first `limit` keys. */
export function clearOperation(
  { start, end }: KeyInterval,
  {
    limit,
    stepKeys = TXN_KEYS_MAX,
    scope,
    createdBefore,
  }: {
    limit: number;
    stepKeys?: number | undefined;
    scope?: Uint8Array | undefined;
    createdBefore?: number | undefined;
  },
): OperationOf<"clear-range"> {
  return {
    kind: "clear-range",
    start,
    end,
    limit: Number.isFinite(limit) ? limit : 0,
    stepKeys,
    scope,
    ...(createdBefore && { createdBefore }),
  };
}

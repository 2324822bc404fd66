import { failure, KvdError } from "../../core/base/errors.ts";
import type { Fenced } from "../../core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../core/kv/command.ts";
import type { Fence, FencedOptions } from "../options.ts";
import { bytesOf } from "./key-bytes.ts";
import { misuse, objectOf, wholeNumber } from "./misuse.ts";

/** A holder considers its lock lost before the cluster does, and much earlier if an outage stops cluster time. */
const LOSSES = new WeakMap<object, AbortSignal>();

/** Makes the client reject the fence locally once `lost` has fired. */
export function fenceUntil(fence: Fence, lost: AbortSignal): Fence {
  LOSSES.set(fence, lost);
  return fence;
}

/** Whether this object came from `fenceUntil`. A copy of it would not notice the loss. */
export function isLiveFence(value: object): boolean {
  return LOSSES.has(value);
}

/** Attaches the `fence` option, if any, to a write. */
export function fenced<Write extends Operation & Fenced>(
  write: Write,
  { fence, requestId, identity }: FencedOptions,
): Write {
  if (fence === undefined) return write;
  objectOf(fence, "a fence");
  const token = wholeNumber(fence.token, "the fence's token");
  if (token === 0) throw misuse("the fencing token must not be 0");
  // Only the cluster knows whether an earlier attempt of a repeated request was applied.
  if (LOSSES.get(fence)?.aborted && (requestId ?? identity) === undefined)
    throw new KvdError(
      failure(
        "fenced",
        "not_applied",
        `the lock with token ${token} is not held any more; nothing was changed`,
      ),
    );
  return { ...write, fence: { key: bytesOf(fence.key), token } };
}

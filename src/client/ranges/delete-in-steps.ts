import { hasCode, KvdError } from "../../base/errors.ts";
import { SLOT_KEYS_MAX } from "../../base/limits.ts";
import type { Extent } from "../../kv/arguments/operation-parts.ts";
import type { OperationOf, Result } from "../../kv/command.ts";
import { fenced } from "../arguments/fence.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { misuse, refuseUnfit, wholeNumber } from "../arguments/misuse.ts";
import { DELETE_RANGE_NAMES } from "../arguments/option-names.ts";
import type { ChangeOptions, DeleteRangeOptions, RequestOptions } from "../options.ts";
import type { Answered, DeleteRangeReply } from "../replies.ts";
import { revisionBefore, type SpreadDelete } from "./spread-delete.ts";

type StepReply = Extract<Result, { kind: "delete-range" }> & Answered;

export interface DeleteSteps {
  readonly nowMs: () => number;
  /** The default timeout for all steps together. */
  readonly timeoutMs: number;
  /** Takes over when the range spans several groups. */
  readonly spread: (options: RequestOptions) => SpreadDelete;
  /** Sends one step as a separate request. */
  readonly step: (make: () => OperationOf<"delete-range">, options: ChangeOptions) => Promise<StepReply>;
}

/** Deletes an interval by as many requests as it takes; each of them is executed once. */
export async function deleteInSteps(
  options: DeleteRangeOptions,
  { nowMs, timeoutMs, step, spread }: DeleteSteps,
): Promise<DeleteRangeReply> {
  refuseUnfit("option", options, DELETE_RANGE_NAMES);
  const { expectedCount, requestId, identity } = options;
  const isNamed = requestId !== undefined || identity !== undefined;
  const limit = limitOf(options);
  // An option that is undefined by accident must not delete every key.
  if (options.prefix === undefined && options.start === undefined && options.end === undefined)
    throw misuse("no range is given; pass a prefix, a start or an end (the prefix '' matches every key)");
  const endMs = nowMs() + (options.timeoutMs ?? timeoutMs);
  const interval = intervalOf(options);
  let count = 0;
  let before: number | undefined;
  for (;;) {
    const extent: Extent =
      expectedCount === undefined
        ? { kind: "up-to", keys: Math.min(SLOT_KEYS_MAX, limit - count) }
        : { kind: "exactly", keys: expectedCount };
    const stepOptions: ChangeOptions = {
      timeoutMs: Math.max(1, endMs - nowMs()),
      // A busy client drops the requests of a requester that has gone, which would leave the range half deleted.
      requester: count === 0 ? options.requester : undefined,
      ...(options.signal === undefined ? {} : { signal: options.signal }),
      ...(requestId === undefined ? {} : { requestId }),
      ...(identity === undefined ? {} : { identity }),
    };
    const reply = await step(
      () => fenced({ kind: "delete-range", ...interval, extent }, options),
      stepOptions,
    ).catch((error: unknown) => {
      // A fence or a request id belongs to one group.
      if (hasCode(error, "cross_shard") && !isNamed && options.fence === undefined) return undefined;
      throw afterSteps(error, count);
    });
    if (reply === undefined) {
      const rest = spread(stepOptions);
      const last = await rest
        .run(interval, limit - count, expectedCount !== undefined)
        .catch((error: unknown) => {
          throw afterSteps(error, count + rest.count);
        });
      return { ...last, count: count + last.count };
    }
    count += reply.count;
    before ??= revisionBefore(reply);
    const { revision, more, servedBy } = reply;
    if (!more || count >= limit || isNamed) {
      const answered = reply.repeated === undefined ? {} : { repeated: reply.repeated };
      return { count, revision, more, before, servedBy, ...answered };
    }
  }
}

function limitOf({ expectedCount, limit, requestId, identity }: DeleteRangeOptions): number {
  if (expectedCount !== undefined) {
    if (limit !== undefined) throw misuse("limit and expectedCount exclude each other; name one");
    return wholeNumber(expectedCount, "expectedCount");
  }
  const keys = limit === undefined ? Number.POSITIVE_INFINITY : wholeNumber(limit, "limit");
  // A request id belongs to one request, whose content is fixed.
  if ((requestId ?? identity) !== undefined && keys > SLOT_KEYS_MAX)
    throw misuse(`a request id needs an expectedCount, or a limit of at most ${SLOT_KEYS_MAX} keys`);
  if (keys === 0) throw misuse("a limit of 0 deletes nothing; pass at least 1");
  return keys;
}

/** Earlier steps have deleted keys, so the outcome must not be `not_applied`. */
function afterSteps(error: unknown, count: number): unknown {
  if (count === 0 || !(error instanceof KvdError)) return error;
  const { failure } = error;
  const message = `deleted ${count} keys, then failed: ${failure.message}; delete again to continue`;
  return new KvdError({ ...failure, outcome: "unknown", message });
}

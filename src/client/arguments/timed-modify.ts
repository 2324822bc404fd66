import { assert } from "../../core/base/assert.ts";
import type { Bytes, FencedOptions, ModifyOptions } from "../options.ts";
import type { ModifyReply, TxnReply } from "../replies.ts";
import { validateOptions } from "./misuse.ts";
import type { Modification } from "./operations.ts";
import { MODIFY_NAMES } from "./option-names.ts";
import type { TxnDo, TxnRequest } from "./txn.ts";

/** These modifications may leave a record unchanged. */
const IDLE: readonly Modification["op"][] = ["max", "min", "set-if-absent"];

interface Timed {
  readonly request: TxnRequest;
  /** Transaction options. */
  readonly options: FencedOptions;
}

/** Wraps a modification in a transaction, the only operation that can also give a new key a TTL. */
export function timedModify(key: Bytes, change: Modification, given: ModifyOptions): Timed {
  validateOptions("option", given, MODIFY_NAMES);
  const { ttlMs, value = true, previous = false, ...options } = given;
  // The previous record shows whether anything changed.
  const asksBefore = previous || IDLE.includes(change.op);
  const modify: TxnDo = {
    ...change,
    modify: key,
    previous: asksBefore,
    ...(ttlMs === undefined ? {} : { ttlMs }),
  };
  return { request: { do: value ? [modify, { get: key }] : [modify] }, options };
}

/** Converts a `timedModify` transaction response into a modify response. */
export function modifyReply(
  { answers, succeeded: _, ...answered }: TxnReply,
  { previous = false }: ModifyOptions,
): ModifyReply {
  const [made, read] = answers;
  assert(made?.kind === "put", "a modification is answered as a put");
  const { createRevision, version, previous: before } = made;
  const isSame = before?.version === version && before.createRevision === createRevision;
  return {
    ...answered,
    changed: !isSame,
    createRevision,
    modRevision: isSame ? before.modRevision : answered.revision,
    version,
    value: read?.kind === "get" ? read.record?.value : undefined,
    previous: previous ? before : undefined,
  };
}

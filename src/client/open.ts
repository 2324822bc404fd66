import "../system/io/runtime.ts";
import type { Client } from "./client.ts";
import type { OpenOptions } from "./options.ts";
import { openWithAdvice } from "./socket-client.ts";

export type { Conflict, ErrorCode, Failure, Outcome } from "../core/base/errors.ts";
// biome-ignore lint/performance/noBarrelFile: the package has one entry, and callers need the error's class.
export { KvdError } from "../core/base/errors.ts";
export { parseRequestId } from "../core/calls/request-id.ts";
export type { Modification } from "./arguments/operations.ts";
export type { TxnCompare, TxnDo, TxnRequest } from "./arguments/txn.ts";
export type { Client } from "./client.ts";
export type { Live, LiveOptions } from "./live/live.ts";
export type { Schema } from "./live/schema.ts";
export type { HeldLease } from "./locks/held-lease.ts";
export type { Leadership } from "./locks/leadership.ts";
export type { Lock } from "./locks/lock.ts";
export type * from "./options.ts";
export type { Diff } from "./past/diff.ts";
export type { Restore } from "./past/restore.ts";
export type * from "./replies.ts";
export type { AuditEntry, AuditOptions, AuditPage, ClusterLoad, LoadOptions } from "./reports.ts";
export { json, type MaybeWithValue, text, type WithValue } from "./text.ts";
export type { CurrentWatch } from "./watches/current-watch.ts";
export type { Watch } from "./watches/watch.ts";

/**
 * Opens a client with its own socket. Endpoints are host names, IP addresses or URLs, and default to
 * KVD_ENDPOINTS. Rejects with `bad_request` for invalid options, and also rejects if no socket can be opened
 * or the runtime's cipher fails its self-test.
 */
export function openClient(given: OpenOptions = {}): Promise<Client> {
  return openWithAdvice(given, "openClient takes the option keyFile");
}

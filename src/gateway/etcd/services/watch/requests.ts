import { Readable } from "node:stream";
import { copyBytes } from "../../../../core/base/bytes.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import type { Timers } from "../../../../core/base/seams.ts";
import { throughOutages } from "../../../../core/calls/outages.ts";
import { intervalOf } from "../../../../system/etcd-protocol/intervals.ts";
import type {
  WatchCreateRequest,
  WatchRequest,
} from "../../../../system/etcd-protocol/messages.generated.ts";
import type { EtcdCall } from "../service.ts";
import { asKvdError, type Scope } from "./cursor.ts";

/** A reconnecting client recreates all its watches. Up to this many are pipelined. */
const CHECKS_AT_ONCE = 64;
const FIRST_KEY = Uint8Array.of(0);

type Settings = Omit<WatchCreateRequest, "key" | "rangeEnd" | "prevKv">;

/** A watch request, with the node state fetched after it arrived. */
export interface Creation extends Settings {
  readonly kind: "create";
  /** Undefined for an empty range, and an error if the caller cannot read the range. */
  readonly scope: Scope | KvdError | undefined;
  readonly revision: number;
  /** The minimum start revision, or 0 if the request specifies none. */
  readonly oldest: number;
  /** Values before this revision are compacted. Also 0 if the request specifies no revision. */
  readonly floor: number;
}

export type CheckedRequest =
  Creation | { readonly kind: "cancel"; readonly watchId: bigint } | { readonly kind: "progress" | "empty" };

/** Yields a stream's requests in order. They are queued, so their size must be bounded for any input. */
export function checkedRequests(
  requests: AsyncIterable<WatchRequest>,
  call: EtcdCall,
  timers: Timers,
): AsyncIterator<CheckedRequest> {
  return Readable.from(requests)
    .map((request) => check(request, call, timers), { concurrency: CHECKS_AT_ONCE })
    [Symbol.asyncIterator]();
}

function check(request: WatchRequest, call: EtcdCall, timers: Timers): CheckedRequest | Promise<Creation> {
  const { createRequest, cancelRequest, progressRequest } = request;
  if (cancelRequest !== undefined) return { kind: "cancel", watchId: cancelRequest.watchId };
  if (createRequest === undefined) return { kind: progressRequest === undefined ? "empty" : "progress" };
  const { key, rangeEnd, prevKv, filters, ...settings } = createRequest;
  // Request fields point into the receive buffer, which a watch must not retain.
  const interval = intervalOf({
    key: key.length === 0 ? FIRST_KEY : copyBytes(key),
    rangeEnd: copyBytes(rangeEnd),
  });
  const scope = interval && { ...interval, previous: prevKv };
  const kept = { ...settings, filters: [...new Set(filters)] };
  return throughOutages(() => askNode(kept, scope, call), timers, call.signal);
}

async function askNode(settings: Settings, scope: Scope | undefined, call: EtcdCall): Promise<Creation> {
  const [port, consistency] = [call.port.with({ signal: call.signal }), call.serializable];
  // As in etcd, a watch begins at the node's revision and needs no leader. The feed has all permissions. So one key is read
  // with the caller's permissions, which also finds a sharded range.
  const page = { kind: "range", limit: 1, bytesMax: 1, keysOnly: true, consistency } as const;
  const trial = scope && (await port.read({ ...page, start: scope.start, end: scope.end }).catch(asKvdError));
  const isRefused = trial instanceof KvdError;
  if (isRefused && trial.failure.retryable) throw trial;
  const creation = { kind: "create", ...settings, scope: isRefused ? trial : scope } as const;
  if (trial !== undefined && !isRefused && settings.startRevision === 0)
    return { ...creation, revision: trial.revision, oldest: 0, floor: 0 };
  const { floor, compacted, revision } = await port.read({ kind: "floor", consistency });
  return { ...creation, revision, floor, oldest: Math.max(floor, compacted + 1) };
}

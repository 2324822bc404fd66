/** etcd's own limit for a gRPC message: 1.5 MiB of data, and 512 KiB of overhead. */
export const MESSAGE_BYTES_MAX = 2 * 2 ** 20;
/** Larger requests queue in the intake before being read. Flow control lets a client send half this much up front. */
export const SMALL_MESSAGE_BYTES_MAX = 128 * 1024;
/** This many bytes of a streamed response count as one request, since they take about as long to encode and encrypt. */
export const BYTES_PER_CALL = 16 * 1024;
/** Unauthenticated methods only need small requests. */
export const OPEN_MESSAGE_BYTES_MAX = 4096;
/** Maximum total compares and operations per request, far more than a transaction may execute. */
export const PARTS_MAX = 20_000;
/** Maximum open calls across all connections. One stream can carry any number of watches. */
export const CALLS_MAX = 16_384;
/** The limit on unauthenticated requests. A new one evicts the oldest, so anonymous clients cannot lock others out. */
export const STRANGER_CALLS_MAX = 1024;
/** Lease keep-alives and health checks, which are still admitted when other requests have exhausted a limit. */
const METHODS_WITH_RESERVE = new Set(["LeaseKeepAlive", "Status", "Alarm", "Check"]);
const RESERVE_FACTOR = 5 / 4;

export function hasReserve(method: { readonly name: string }): boolean {
  return METHODS_WITH_RESERVE.has(method.name);
}

/** Unary methods that wait in a queue, for as long as it takes. */
export const QUEUED_METHODS = new Set(["Lock", "Campaign"]);

/** Whether a call stays open for as long as its client wishes. */
export function isLasting({ name, streams }: { readonly name: string; readonly streams: string }): boolean {
  return streams !== "none" || QUEUED_METHODS.has(name);
}

/** The effective `CALLS_MAX` for this method. */
export function callsMaxFor(method: { readonly name: string }): number {
  return hasReserve(method) ? RESERVE_FACTOR * CALLS_MAX : CALLS_MAX;
}

/** The timeout for a new connection's handshake, and for an HTTP request's headers. */
export const OPENING_MS = 10_000;
/** Timeout for a client to finish sending a request or reading a response. */
export const STALL_MS = 60_000;
/** The timeout for rejected requests, and for all requests while the listener is nearly full or their memory is wanted. */
export const SHORT_STALL_MS = 2_000;
/** The listener is nearly full while its calls use more than this share of `CALLS_MAX`. */
export const NEARLY_FULL_SHARE = 0.75;
/** Timeout for store requests, matching etcd's. */
export const REQUEST_MS = 7_000;
/** Timeout for range deletes, sufficient for many millions of keys. */
export const RANGE_DELETE_MS = 600_000;
/** How long the node may be leaderless before requests that require a leader fail. Elections are much shorter. */
export const LEADERLESS_MS = 3_000;
/** Maximum delay of the node's heartbeat or response before clients are redirected to other members. */
export const SILENT_MS = 3_000;

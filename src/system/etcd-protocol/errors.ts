import { type ErrorCode, KvdError } from "../../core/base/errors.ts";
import { machineLimitOf } from "../../core/base/machine-limit.ts";

/** gRPC's status codes, indexed by their number. */
export const GRPC_CODES = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
] as const;

export type GrpcCode = (typeof GRPC_CODES)[number];

/** An error as returned to etcd clients. */
export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly code: GrpcCode;

  constructor(code: GrpcCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The connection or stream closed before the server sent a status. */
export class NoAnswerError extends EtcdError {}

/** etcd clients recognize these errors by their code and their exact text. */
const KNOWN = {
  emptyKey: ["InvalidArgument", "etcdserver: key is not provided"],
  keyNotFound: ["InvalidArgument", "etcdserver: key not found"],
  valueProvided: ["InvalidArgument", "etcdserver: value is provided"],
  leaseProvided: ["InvalidArgument", "etcdserver: lease is provided"],
  tooManyOps: ["InvalidArgument", "etcdserver: too many operations in txn request"],
  duplicateKey: ["InvalidArgument", "etcdserver: duplicate key given in txn request"],
  invalidSortOption: ["InvalidArgument", "etcdserver: invalid sort option"],
  compacted: ["OutOfRange", "etcdserver: mvcc: required revision has been compacted"],
  futureRevision: ["OutOfRange", "etcdserver: mvcc: required revision is a future revision"],
  noSpace: ["ResourceExhausted", "etcdserver: mvcc: database space exceeded"],
  leaseNotFound: ["NotFound", "etcdserver: requested lease not found"],
  leaseExists: ["FailedPrecondition", "etcdserver: lease already exists"],
  leaseTtlTooLarge: ["OutOfRange", "etcdserver: too large lease TTL"],
  requestTooLarge: ["InvalidArgument", "etcdserver: request is too large"],
  tooManyRequests: ["ResourceExhausted", "etcdserver: too many requests"],
  // The Go client retries only Unavailable, and would map etcd's own message to the other code.
  overloaded: ["Unavailable", "kvd: too many requests; try again"],
  userEmpty: ["InvalidArgument", "etcdserver: user name is empty"],
  userExists: ["FailedPrecondition", "etcdserver: user name already exists"],
  userNotFound: ["FailedPrecondition", "etcdserver: user name not found"],
  roleEmpty: ["InvalidArgument", "etcdserver: role name is empty"],
  roleExists: ["FailedPrecondition", "etcdserver: role name already exists"],
  roleNotFound: ["FailedPrecondition", "etcdserver: role name not found"],
  roleNotGranted: ["FailedPrecondition", "etcdserver: role is not granted to the user"],
  permissionNotGiven: ["InvalidArgument", "etcdserver: permission not given"],
  permissionNotGranted: ["FailedPrecondition", "etcdserver: permission is not granted to the role"],
  rootUserMissing: ["FailedPrecondition", "etcdserver: root user does not exist"],
  rootRoleMissing: ["FailedPrecondition", "etcdserver: root user does not have root role"],
  invalidAuthManagement: ["InvalidArgument", "etcdserver: invalid auth management"],
  authFailed: ["InvalidArgument", "etcdserver: authentication failed, invalid user ID or password"],
  permissionDenied: ["PermissionDenied", "etcdserver: permission denied"],
  authNotEnabled: ["FailedPrecondition", "etcdserver: authentication is not enabled"],
  invalidAuthToken: ["Unauthenticated", "etcdserver: invalid auth token"],
  noLeader: ["Unavailable", "etcdserver: no leader"],
  notLeader: ["FailedPrecondition", "etcdserver: not leader"],
  badTransferee: ["FailedPrecondition", "etcdserver: bad leader transferee"],
  stopped: ["Unavailable", "etcdserver: server stopped"],
  timeout: ["Unavailable", "etcdserver: request timed out"],
} as const satisfies Record<string, readonly [GrpcCode, string]>;

export type KnownError = keyof typeof KNOWN;

export function etcdError(name: KnownError): EtcdError {
  const [code, message] = KNOWN[name];
  return new EtcdError(code, message);
}

/** An invalid request for which etcd defines no error message. */
export const invalid = (reason: string, options?: ErrorOptions): EtcdError =>
  new EtcdError("InvalidArgument", `kvd: ${reason}`, options);

export const isEtcdError = (error: unknown, name: KnownError): boolean =>
  error instanceof EtcdError && error.message === KNOWN[name][1];

/** Maps each kvd error code to an error that etcd clients recognize, or to a gRPC code with kvd's own message. */
const TRANSLATIONS: Record<ErrorCode, KnownError | { readonly code: GrpcCode }> = {
  bad_request: { code: "InvalidArgument" },
  too_large: "requestTooLarge",
  bad_value: { code: "InvalidArgument" },
  condition_failed: { code: "FailedPrecondition" },
  fenced: { code: "FailedPrecondition" },
  lease_not_found: "leaseNotFound",
  lease_exists: "leaseExists",
  principal_not_found: { code: "NotFound" },
  principal_exists: { code: "AlreadyExists" },
  no_leader: "noLeader",
  not_leader: "noLeader",
  overloaded: { code: "Unavailable" },
  no_space: "noSpace",
  timeout: "timeout",
  lost_leadership: "timeout",
  sequence_reused: { code: "Internal" },
  acknowledged: "timeout",
  expired: "timeout",
  deadline_too_far: { code: "Internal" },
  behind: "timeout",
  foreign_cluster: { code: "Unavailable" },
  compacted: "compacted",
  result_too_large: "timeout",
  forbidden: "permissionDenied",
  unavailable: { code: "Unavailable" },
  cross_shard: { code: "FailedPrecondition" },
  moved: "timeout",
  unsafe: { code: "FailedPrecondition" },
};

/**
 * Converts `error` for an etcd client. A write with an unknown outcome is always a timeout, because every other error
 * guarantees that it had no effect. Errors from neither etcd nor kvd are bugs, and become `Internal`.
 */
export function toEtcdError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  if (!(error instanceof KvdError)) {
    const why = machineLimitOf(error) ?? "see the node's log";
    return new EtcdError("Internal", `kvd: the request failed unexpectedly; ${why}`, { cause: error });
  }
  const { code, outcome, message } = error.failure;
  const translation = outcome === "unknown" ? "timeout" : TRANSLATIONS[code];
  if (typeof translation === "string") return etcdError(translation);
  return new EtcdError(translation.code, `kvd: ${message}`);
}

import { CLIENT_BYTES, declarationOf, type Operation } from "../../core/kv/command.ts";
import type {
  CampaignOptions,
  ChangeOptions,
  ChangesOptions,
  ChosenIdentity,
  ClaimOptions,
  ClientOptions,
  CompactOptions,
  CompareOptions,
  CountOptions,
  CreatePrincipalOptions,
  CurrentWatchOptions,
  DeleteRangeOptions,
  DiffOptions,
  FencedOptions,
  GetOptions,
  GrantOptions,
  HistoryOptions,
  IntervalOptions,
  LeasesOptions,
  LifetimeOptions,
  LockOptions,
  ModifyOptions,
  ObserveOptions,
  PrincipalsOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
  RequestOptions,
  RestoreOptions,
  RevisionAtOptions,
  RevisionsOptions,
  RotatePrincipalOptions,
  UsageOptions,
  WriteOptions,
} from "../options.ts";
import { isBytes, misuse, type Names, objectOf, type Rule, validateOptions, wholeNumber } from "./misuse.ts";
import { refuseDroppedSafeguard } from "./safeguards.ts";

/** Options that every request takes. */
export const REQUEST_NAMES: Names<RequestOptions> = {
  timeoutMs: "timeout",
  signal: "signal",
  requester: true,
};
const IDENTITY: Names<ChosenIdentity> = { client: true, sequence: true, repeatableMs: "timeout" };
const CHANGE: Names<ChangeOptions> = { ...REQUEST_NAMES, requestId: true, identity: true };
const FENCED: Names<FencedOptions> = { ...CHANGE, fence: true };
const WRITE: Names<WriteOptions> = {
  ...FENCED,
  previous: "flag",
  ifAbsent: "flag",
  ifRevision: true,
  ifValue: true,
};
export const LIFETIME_NAMES: Names<LifetimeOptions> = { ttlMs: true, leaseId: true, keepTtl: "flag" };
const PUT: Names<PutOptions> = { ...WRITE, ...LIFETIME_NAMES };
const INTERVAL: Names<IntervalOptions> = { prefix: true, start: true, end: true };
const GRANT: Names<GrantOptions> = { ...CHANGE, ttlMs: true, leaseId: true, wideLeaseId: true };
export const MODIFY_NAMES: Names<ModifyOptions> = { ...FENCED, previous: "flag", value: "flag", ttlMs: true };
const CREATE: Names<CreatePrincipalOptions> = {
  ...CHANGE,
  role: true,
  prefix: true,
  verifier: true,
  ttlMs: true,
};
const COMPACT: Names<CompactOptions> = { ...CHANGE, force: "flag" };
const ROTATE: Names<RotatePrincipalOptions> = { ...CHANGE, verifier: true, graceMs: "wait" };

const READ: Names<ReadOptions> = {
  ...REQUEST_NAMES,
  consistency: true,
  maxStalenessMs: true,
  minRevision: true,
};
const GET: Names<GetOptions> = { ...READ, revision: true, at: true };
const RANGE: Names<RangeOptions> = {
  ...READ,
  ...INTERVAL,
  limit: "count",
  bytesMax: "count",
  keysOnly: "flag",
  revision: true,
  at: true,
  pins: true,
  queue: true,
};
const COUNT: Names<CountOptions> = { ...READ, ...INTERVAL, revision: true, at: true };
const USAGE: Names<UsageOptions> = {
  ...READ,
  prefix: true,
  depth: true,
  separator: true,
  limit: "count",
  keys: "flag",
  onProgress: "function",
};
const HISTORY: Names<HistoryOptions> = { ...READ, limit: true, before: true, at: true };
const REVISION_AT: Names<RevisionAtOptions> = { ...REQUEST_NAMES, ...INTERVAL, key: true };
const LEASES: Names<LeasesOptions> = { ...READ, from: true, limit: "count", keys: "flag" };
const PRINCIPALS: Names<PrincipalsOptions> = { ...READ, endpoint: true };
const LOCK: Names<LockOptions> = { ...REQUEST_NAMES, ttlMs: true, value: true };
const CAMPAIGN: Names<CampaignOptions> = { ...REQUEST_NAMES, ttlMs: true };
const CLAIM: Names<ClaimOptions> = { ...REQUEST_NAMES, value: true, waitMs: "wait" };
const OBSERVE: Names<ObserveOptions> = { signal: "signal", onOutage: "function" };
const WATCH: Names<CurrentWatchOptions> = {
  now: "flag",
  ...INTERVAL,
  key: true,
  from: true,
  cursor: true,
  at: true,
  consistency: true,
  ...REQUEST_NAMES,
  previous: "flag",
  progress: "flag",
  waitMs: "timeout",
  lateMs: "timeout",
  onOutage: "function",
};
const CHANGES: Names<ChangesOptions> = {
  ...REQUEST_NAMES,
  ...INTERVAL,
  from: true,
  skip: true,
  at: true,
  previous: "flag",
  waitMs: "wait",
};
const REVISIONS: Names<RevisionsOptions> = { ...REQUEST_NAMES, ...INTERVAL, key: true, at: true };
const COMPARE: Names<CompareOptions> = {
  ...REQUEST_NAMES,
  ...INTERVAL,
  key: true,
  from: true,
  onProgress: "function",
};
const DIFF: Names<DiffOptions> = { ...COMPARE, to: true, keysOnly: "flag", limit: "count" };
const RESTORE: Names<RestoreOptions> = {
  ...COMPARE,
  seen: true,
  only: true,
  savedAt: true,
  keepNew: "flag",
  ifAbsent: "flag",
  ttlMs: "count",
  assumeNoTtl: "flag",
};
export const PAST_NAMES = { revisions: REVISIONS, diff: DIFF, restore: RESTORE } as const;

export const DELETE_RANGE_NAMES: Names<DeleteRangeOptions> = {
  ...FENCED,
  ...INTERVAL,
  expectedCount: true,
  limit: true,
  stepKeys: true,
  seen: true,
};

export const LOCK_NAMES = {
  lock: LOCK,
  claim: CLAIM,
  campaign: CAMPAIGN,
  holder: READ,
  observe: OBSERVE,
} as const;

export const CLIENT_NAMES: Names<ClientOptions> = {
  endpoints: true,
  onlyEndpoints: "flag",
  onlyUnsharded: "flag",
  key: true,
  keyFile: true,
  caFile: true,
  timeoutMs: "timeout",
  repeatableMs: "timeout",
};

export const READ_NAMES = {
  get: GET,
  floor: READ,
  range: RANGE,
  count: COUNT,
  usage: USAGE,
  history: HISTORY,
  revisionAt: REVISION_AT,
  leases: LEASES,
  principals: PRINCIPALS,
  watch: WATCH,
  changes: CHANGES,
} as const;

/** Write operations with additional options. */
export const CHANGE_NAMES: { readonly [Kind in Operation["kind"]]?: Readonly<Record<string, Rule>> } = {
  put: PUT,
  delete: WRITE,
  modify: MODIFY_NAMES,
  compact: COMPACT,
  "lease-grant": GRANT,
  "principal-create": CREATE,
  "principal-rotate": ROTATE,
};

export function validateChangeOptions(options: ChangeOptions, kind: Operation["kind"]): void {
  const common = "fence" in declarationOf({ kind }).options ? FENCED : CHANGE;
  validateOptions("option", options, CHANGE_NAMES[kind] ?? common);
  // The id of a new lease is a wish, and protects nothing.
  if (kind !== "lease-grant") refuseDroppedSafeguard(options);
  const { requestId, identity } = options;
  if (requestId !== undefined && identity !== undefined)
    throw misuse("requestId and identity are mutually exclusive");
  if (requestId !== undefined) {
    refuseNameless(requestId, "requestId");
    wholeNumber(requestId.deadlineMs, "requestId.deadlineMs");
  }
  if (identity !== undefined) {
    refuseNameless(identity, "identity");
    validateOptions("part of an identity", identity, IDENTITY);
  }
}

function refuseNameless(name: Pick<ChosenIdentity, "client" | "sequence">, what: string): void {
  objectOf(name, what);
  if (!isBytes(name.client) || name.client.length !== CLIENT_BYTES)
    throw misuse(`${what}.client is not a Uint8Array of ${CLIENT_BYTES} bytes`);
  if (wholeNumber(name.sequence, `${what}.sequence`) === 0) throw misuse(`${what}.sequence starts at 1`);
}

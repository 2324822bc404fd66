/** A package of etcd's integration tests, and its files about keys, leases, watches, locks and elections. */
export interface Suite {
  readonly name: string;
  readonly folder: string;
  readonly files: RegExp;
}

export const SUITES: readonly Suite[] = [
  {
    name: "server",
    folder: "integration",
    files: /^v3_?(grpc|lease|watch|(double_)?barrier|(election|lock)(_grpc)?|queue|stm|health)_test\.go$/,
  },
  {
    name: "client",
    folder: "clientv3/integration",
    files: /^(kv|lease|leasing|mirror|namespace|txn|watch|watch_fragment)_test\.go$/,
  },
];

/** The tests of those files that do not apply, with the reason. */
export const LEFT_OUT: readonly (readonly [reason: string, names: RegExp])[] = [
  ["asks for a hash of etcd's storage", /^TestV3Hash/],
  ["takes the quorum away, and all members here are one node", /RequireLeader$|^TestV3LeaseFailover$/],
  ["changes the members", /Learner$/],
  ["starts etcd with TLS", /^TestTLS/],
  [
    "starts etcd with other limits or intervals",
    /LargeRequests$|ProgressNotify|^Test(KVPutError|V3StorageQuotaAPI|V3LeaseCheckpoint)$/,
  ],
  ["looks into etcd's process", /^Test(V3WatchCancellation|WatchCancelOnServer|TxnReadRetry)$/],
  ["expects a new leader to renew every lease", /^TestV3LeasePrmote$/],
  ["chooses lease ids that kvd refuses", /^TestV3LeaseNegativeID$/],
];

/** These tests name revisions, so they need a new store. For the others an emptied one is enough, which is faster. */
export const NAMES_REVISIONS = new RegExp(
  [
    "Compact|^TestKV(Range|Delete|GetRetry)$",
    "^TestV3(Txn(RangeCompare|InvalidRange)|RangeRequest|LeaseExpire|Watch)",
    "^TestWatch(Fragment|Resume|Request|Overlap)|^Test(NamespaceWatch|MutexWaits)",
  ].join("|"),
);

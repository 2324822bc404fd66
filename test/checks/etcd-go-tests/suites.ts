/** A package of etcd's integration tests, and its files about keys, leases, watches, locks, elections and users. */
export interface Suite {
  readonly name: string;
  readonly packagePath: string;
  readonly files: RegExp;
}

export const SUITES: readonly Suite[] = [
  {
    name: "server",
    packagePath: "integration",
    files:
      /^v3_?(auth|grpc|lease|watch|(double_)?barrier|(election|lock)(_grpc)?|queue|stm|health)_test\.go$/,
  },
  {
    name: "client",
    packagePath: "clientv3/integration",
    files: /^(kv|lease|leasing|maintenance|mirror|namespace|role|txn|user|watch|watch_fragment)_test\.go$/,
  },
];

export type Reasons = readonly (readonly [reason: string, names: RegExp])[];

/** The tests of those files that cannot run against an etcd listener. */
export const LEFT_OUT: Reasons = [
  ["takes the quorum away, and all members here are one node", /RequireLeader$|^TestV3LeaseFailover$/],
  ["needs several members", /^TestMaintenance(MoveLeader|Status)$/],
  ["writes into a member's file", /^TestMaintenanceSnapshotErrorInflight$/],
  ["changes the members", /Learner$/],
  ["starts etcd with TLS", /^TestTLS/],
  [
    "starts etcd with other limits or intervals",
    /LargeRequests$|ProgressNotify|^Test(KVPutError|V3StorageQuotaAPI|V3LeaseCheckpoint)$/,
  ],
  ["looks into etcd's process", /^Test(V3WatchCancellation|WatchCancelOnServer)$/],
  ["is skipped by etcd itself", /^Test(TxnReadRetry|V3AuthOldRevConcurrent)$/],
  ["needs a change of leader, which in etcd renews every lease", /^TestV3LeasePrmote$/],
];

/** These run, but fail where the manual says that kvd differs. */
export const DIFFERENCES: Reasons = [
  ["asks about a lease without logging in", /^TestV3AuthWithLeaseRevokeWithRoot/],
];

/**
 * These tests need a new store, because they name revisions. A watch that reconnects would also get the deletes that
 * emptied a store. For the other tests an emptied store is enough, which is faster.
 */
export const NAMES_REVISIONS = new RegExp(
  [
    "Compact|^TestKV(Range|Delete|GetRetry)$",
    "^TestV3(Txn(RangeCompare|InvalidRange)|RangeRequest|LeaseExpire|(Auth)?Watch)",
    "^Test(Watch|NamespaceWatch|MutexWaits|MirrorSync$|LeasingTxnOwnerIf$)",
  ].join("|"),
);

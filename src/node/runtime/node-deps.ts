import type { Bounds } from "../../core/base/bounds.ts";
import type { GroupId } from "../../core/base/ids.ts";
import type { Metrics } from "../../core/base/metrics.ts";
import type {
  Address,
  Clock,
  Crypto,
  DiskSpace,
  Lookup,
  MessageStream,
  Network,
  Random,
  Timers,
} from "../../core/base/seams.ts";
import type { LogTailBounds } from "../../core/paxos/log/log-tail.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import type { ListenerReport } from "../../core/wire/health-messages.ts";
import type { DirectoryMarks, Storage } from "../storage/storage.ts";
import type { PrincipalsFile } from "./access/known-principals.ts";
import type { LocalPrincipal, NodeKeys } from "./access/node-keys.ts";
import type { Log } from "./log.ts";
import type { MovedMember } from "./members/roster.ts";
import type { NodeRecorder } from "./node-recorder.ts";
import type { HistoryWindow } from "./requests/writes/compaction.ts";
import type { SpaceLimits } from "./space/room.ts";
import type { StepObserver } from "./step.ts";

/** Exits permanently: the node has lost promises or was removed, and a restart fixes neither. */
export type Retire = (why: "forgotten" | "removed", reason: string) => never;

/** The node's TLS certificate. Only the process's other ports use it. */
export interface CertificateFile {
  /** The node and CA certificates, as PEM. Empty if the node has none. */
  read(): string;
  /** Replaces the key and certificates on disk, or returns the reason for rejecting them. */
  install(text: string): string | undefined;
  /** For status: when they expire, their checksums, and whether the certificate is valid for the node's host. */
  metrics(host: string | undefined): Metrics;
}

/** The host and process facilities that a node depends on. */
export interface NodeDeps {
  readonly storage: Storage;
  /** Absent if the storage has no directory. */
  readonly marks?: DirectoryMarks;
  readonly network: Network;
  /** The connection to the gateway process. Absent if the node has no TCP port. */
  readonly gatewayStream?: MessageStream | undefined;
  /** Absent if members are addressed only by IP. */
  readonly lookup?: Lookup;
  readonly openTransport: TransportFactory;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly crypto: Crypto;
  readonly retire: Retire;
  /** Exits because this group's state is corrupt, and prevents later processes from using that state. */
  readonly quarantine: (reason: string, group: GroupId) => never;
  readonly log: Log;
  /** Whether an address is on this machine, where large datagrams are cheap. */
  readonly isSameHost: (address: Address) => boolean;
  /** The largest datagram this machine sends unfragmented. Defaults to a size that is safe on every path. */
  readonly unfragmentedBytes?: (to: Address) => number;
  /** The free space on the disk that `storage` is on. */
  readonly disk: () => DiskSpace;
  /** The CPU time that this process has used so far. */
  readonly processorMs?: () => number;
  /** Machine and process metrics for the status, as name-value pairs. */
  readonly machine?: (() => Metrics) | undefined;
  /** For the status. Returns promptly even if the disk stalls. Absent if the storage has no directory. */
  readonly directorySize?: { bytes(defragmentStage: string): Promise<number | undefined> };
  /** Says which of the files that a restart needs is gone, if any. Absent if the storage has no directory. */
  readonly ownFiles?: { loss(): string | undefined };
  /** The state of the HTTP and etcd listeners. */
  readonly listeners?: () => readonly ListenerReport[];
  /** If absent, the node's links are unencrypted. */
  readonly keys?: NodeKeys | undefined;
  /** Replaces the keys on disk before returning. */
  readonly saveKeys?: ((keys: NodeKeys) => void) | undefined;
  readonly certificates?: CertificateFile | undefined;
  /** A copy of the principals, used while the node has no state. If absent, no copy is kept. */
  readonly principalsFile?: PrincipalsFile | undefined;
  /** The principal that in-process components use to access an encrypted node. */
  readonly localPrincipal?: LocalPrincipal | undefined;
  /** Called when `KvdNode.news` may have changed: after each tick, and at once when a slot changes the principals. */
  readonly onNews?: (() => void) | undefined;
  /** Records the last few minutes for `kvadm trace capture`. Absent if disabled. */
  readonly recorder?: NodeRecorder | undefined;
  /** BOUNDS by default. */
  readonly bounds?: Bounds | undefined;
  /** Called after each protocol step. */
  readonly onStep?: StepObserver | undefined;
}

export interface NodeOptions {
  /** Reported by `status`. */
  readonly version: string;
  /** How much history is retained while this node is the leader. */
  readonly history: HistoryWindow;
  readonly space: SpaceLimits;
  /** How much of the log is kept for lagging members. */
  readonly tail: LogTailBounds;
  /** See `ReplicaOptions`. */
  readonly windowSlots?: number;
  /** How long a shared vote may delay reads, however near the members are. The simulator raises it to share more votes. */
  readonly sharedVoteDelayMs?: number | undefined;
  readonly snapshotPeriod: SnapshotPeriod;
  /** The memory for the results that are stored for retries; RESULTS_BYTES_MAX by default. */
  readonly resultsBytesMax?: number;
  /** WASTE by default. */
  readonly waste?: WasteBounds;
  /** The failure detection timeout for members. Defaults to ELECTION_TIMEOUT_MS. */
  readonly electionTimeoutMs?: number | undefined;
  /** The maximum age of an encrypted link; a day by default. */
  readonly linkAgeMsMax?: number;
  /** Members whose address differs from the one in the log. */
  readonly moved?: readonly MovedMember[];
  /** The settings that should match on all members, as reported by `status`. */
  readonly settings?: ReadonlyMap<string, string>;
  /** The address advertised to etcd clients, if the etcd listener is enabled. */
  readonly doorUrl?: string | undefined;
}

/** Thresholds for reclaiming unused disk space automatically. */
export interface WasteBounds {
  /** Smaller amounts are not worth defragmenting. A member keeps a snapshot up to this size, although it could fetch one. */
  readonly bytesMin: number;
  /** Space that was freed more recently than this is likely to be reused. */
  readonly afterMs: number;
}

export const WASTE: WasteBounds = { bytesMin: 16 * 1024 * 1024, afterMs: 30_000 };

/** A snapshot is replaced when the data applied since then reaches either limit. */
export interface SnapshotPeriod {
  readonly slots: number;
  /** The total size of the applied values. */
  readonly bytes: number;
}

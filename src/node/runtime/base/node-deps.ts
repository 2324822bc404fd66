import type { Bounds } from "../../../core/base/bounds.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Metrics } from "../../../core/base/metrics.ts";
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
} from "../../../core/base/seams.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import type { TransportFactory } from "../../../core/transport/service.ts";
import type { ListenerReport } from "../../../core/wire/health-messages.ts";
import type { DirectoryMarks, Storage } from "../../storage/storage.ts";
import type { Log } from "./log.ts";
import type { LocalPrincipal, NodeKeys } from "./node-keys.ts";
import type { NodeRecorder } from "./node-recorder.ts";
import type { StepObserver } from "./step.ts";

/** Exits permanently: the node has lost promises or was removed, and a restart fixes neither. */
export type Retire = (why: "forgotten" | "removed", reason: string) => never;

/** See `access/user-seal.ts`. */
export interface UserSealFile {
  readonly path: string;
  /** The admin that may still be created. Undefined without a seal. */
  read(): Uint8Array | undefined;
  /** Durable when it returns. Returns the reason if it fails. */
  write(admin: Uint8Array): string | undefined;
}

/** The node's TLS certificate. Only the process's other ports use it. */
export interface CertificateFile {
  /** The node and CA certificates, as PEM. Empty if the node has none. */
  read(): string;
  /** Replaces the key and certificates on disk, or returns the reason for rejecting them. */
  install(text: string): string | undefined;
  /** For status: when they expire, their checksums, and whether the certificate is valid for the node's host. */
  metrics(host: string | undefined): Metrics;
}

/** Omits the pre-rotation secret, because a node without state cannot determine when it expires. */
export type CopiedPrincipal = Omit<Principal, "former">;
export type CopiedPrincipals = ReadonlyMap<string, CopiedPrincipal>;

/** Storage for the copy. Neither function throws, because the copy is optional. */
export interface PrincipalsFile {
  /** Empty if there is no usable copy. */
  readonly read: () => CopiedPrincipals;
  /** Returns whether the copy was persisted. */
  readonly write: (principals: CopiedPrincipals) => boolean;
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
  /** Only for a node without keys. */
  readonly userSeal?: UserSealFile | undefined;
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

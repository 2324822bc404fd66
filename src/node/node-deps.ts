import type {
  Address,
  Clock,
  Crypto,
  DiskSpace,
  Fatal,
  Lookup,
  Network,
  Random,
  Timers,
} from "../base/seams.ts";
import type { Storage } from "../storage/storage.ts";
import type { TransportFactory } from "../transport/service.ts";
import type { PrincipalsFile } from "./access/known-principals.ts";
import type { Insider } from "./access/node-keyring.ts";
import type { NodeKeys } from "./access/node-keys.ts";
import type { Log } from "./log.ts";
import type { NodeRecorder } from "./trace/node-recorder.ts";
import type { StepObserver } from "./trace/step.ts";

/** Ends the process for good: no restart brings back what its disk has forgotten, or the place that it had. */
export type Retire = (why: "forgotten" | "removed", reason: string) => never;

/** The parts of the machine and the process that a node uses. */
export interface NodeDeps {
  readonly storage: Storage;
  readonly network: Network;
  /** Absent where members have IP addresses only. */
  readonly lookup?: Lookup;
  readonly openTransport: TransportFactory;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly crypto: Crypto;
  readonly retire: Retire;
  /** Ends the process, because its state is wrong: no later one may use it. */
  readonly fence: Fatal;
  readonly log: Log;
  /** Whether an address is on this machine, where large datagrams are cheap. */
  readonly isSameHost: (address: Address) => boolean;
  /** The largest datagram that leaves this machine in one piece; absent: the size that every path carries. */
  readonly unfragmentedBytes?: (to: Address) => number;
  /** The room on the disk that `storage` is on. */
  readonly disk: () => DiskSpace;
  /** Figures of the machine and the process, for status: name and value. */
  readonly machine?: (() => ReadonlyMap<string, number>) | undefined;
  /** Absent, the node's links are plain. */
  readonly keys?: NodeKeys | undefined;
  /** Puts changed keys in the place of those on disk; they are there when it returns. */
  readonly saveKeys?: ((keys: NodeKeys) => void) | undefined;
  /** A copy of the principals, used while the node has no state; absent: none is kept. */
  readonly principalsFile?: PrincipalsFile | undefined;
  /** The principal by which other parts of this process use the node, when its links are encrypted. */
  readonly insider?: Insider | undefined;
  /** Keeps the last minutes for `kvadm trace capture`; absent when it is turned off. */
  readonly recorder?: NodeRecorder | undefined;
  /** Sees every step of the protocol after it was taken. */
  readonly onStep?: StepObserver | undefined;
}

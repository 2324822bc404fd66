/** Everything that the debugger shows, as JSON data. Moments, lanes and states refer to each other by index. */
export interface Execution {
  readonly title: string;
  /** The unit of all times. A counterexample has an order of steps, but no clock. */
  readonly unit: "ms" | "step";
  /** The wall time of time 0, in ms since 1970; absent in a simulated run. */
  readonly wallMs?: number | undefined;
  /** Remarks on the recording, such as the wall time of its beginning. */
  readonly notes: readonly string[];
  /** Nodes first, then clients, then the world. */
  readonly lanes: readonly Lane[];
  /** In chronological order; never empty. A cause always precedes its effect. */
  readonly moments: readonly Moment[];
  readonly states: readonly NodeState[];
  /** The moment at which the page opens. By default it is the one that the summary describes. */
  readonly opensAt?: number;
}

export interface Lane {
  readonly name: string;
  readonly kind: "node" | "client" | "world";
}

export const MARKS = ["election", "loss", "fault", "violation", "write", "learned"] as const;

/** A property of a moment that the user can jump to or filter by. */
export type Mark = (typeof MARKS)[number];

/** One step of a replica, one event, or the loss of one message. */
export interface Moment {
  readonly at: number;
  readonly lane: number;
  /** The kind of the message that arrived or was lost, else of the input or the event. */
  readonly kind: string;
  readonly title: string;
  readonly effects: readonly string[];
  readonly marks: readonly Mark[];
  /** Heartbeats, and other steps that change nothing of interest. */
  readonly isRoutine: boolean;
  readonly slots: readonly number[];
  readonly keys: readonly string[];
  /** The main cause comes first. */
  readonly causes: readonly Cause[];
  /** The message that ends here, if its departure was recorded. */
  readonly arrow?: Arrow | undefined;
  /** The state of the lane's node afterwards; absent when it has not changed. */
  readonly state?: number | undefined;
  /** For a lasting fault: the moment that ends it, or the number of moments if none does. */
  readonly until?: number | undefined;
  /** All recorded fields of a step's input, as JSON. */
  readonly input?: string;
}

export interface Arrow {
  /** The index of the event that sent the message. */
  readonly from: number;
  readonly ballot: string;
  readonly isLost: boolean;
}

export interface Cause {
  readonly moment: number;
  /** How that moment led to its effect: "sent the message". */
  readonly reason: string;
  /** Set if the causes of that moment do not explain the effect: a last heartbeat before a timeout. */
  readonly endsChain?: boolean;
}

export interface NodeState {
  /** `silent`: a real node recorded nothing, and its trace cannot say why. */
  readonly status: "running" | "paused" | "silent" | "down";
  /** Absent before the first step of a process. */
  readonly replica?: ReplicaState;
  /** The state of a process of a model, which has no replica. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** `docs/internals/FORMATS.md` explains the fields under `view`. */
export interface ReplicaState {
  readonly role: string;
  readonly isServing: boolean;
  readonly ballot: string;
  readonly promised: string;
  readonly acceptedMax: string;
  /** A name; empty when the node knows no leader. */
  readonly leader: string;
  /** When the leader's lease ends, in the time of the execution; 0 without a lease. */
  readonly leaseEndsAt: number;
  readonly chosen: number;
  readonly firstKept: number;
  readonly end: number;
  /** The watermark of the state on disk; 0 until the node reports one. */
  readonly stateDurable: number;
  readonly inFlight: number;
  /** Batches of writes that are not on disk yet. */
  readonly writing: number;
  readonly damaged: number;
  readonly epoch: number;
}

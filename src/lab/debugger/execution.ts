/** Everything that the debugger shows, as JSON data. Moments, lanes and states refer to each other by index. */
export interface Execution {
  readonly title: string;
  /** The unit of all times. A counterexample has an order of steps, but no clock. */
  readonly unit: "ms" | "step";
  /** The Unix time in ms that corresponds to time 0. Absent in a simulated run. */
  readonly wallMs?: number | undefined;
  /** Notes about the recording, such as its start time. */
  readonly notes: readonly string[];
  /** Nodes first, then clients, then the world. */
  readonly lanes: readonly Lane[];
  /** In chronological order; never empty. A cause always precedes its effect. */
  readonly moments: readonly Moment[];
  readonly states: readonly NodeState[];
  /** The initially selected event. Defaults to the one described in the summary. */
  readonly opensAt?: number;
}

export interface Lane {
  readonly name: string;
  readonly kind: "node" | "client" | "world";
}

export const MARKS = ["election", "loss", "fault", "violation", "write", "learned"] as const;

/** An event property that the user can jump to or filter by. */
export type Mark = (typeof MARKS)[number];

/** A replica step, an event, or a dropped message. */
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
  /** The message that ends here, if its send was recorded. */
  readonly arrow?: Arrow | undefined;
  /** The state of the lane's node afterwards; absent when it has not changed. */
  readonly state?: number | undefined;
  /** For an ongoing fault, the index of the event that ends it, or the event count if none does. */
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
  /** How that event caused the effect, such as "sent the message". */
  readonly reason: string;
  /** Set if that event's own causes are irrelevant to the effect, as with the last heartbeat before a timeout. */
  readonly endsChain?: boolean;
}

export interface NodeState {
  /** `silent`: a real node recorded nothing, for unknown reasons. */
  readonly status: "running" | "paused" | "silent" | "down";
  /** Absent before the first step of a process. */
  readonly replica?: ReplicaState;
  /** The state of a model process, which has no replica. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** `docs/internals/FORMATS.md` explains the fields under `view`. */
export interface ReplicaState {
  readonly role: string;
  readonly isServing: boolean;
  readonly ballot: string;
  readonly promised: string;
  readonly acceptedMax: string;
  /** The leader's name, or empty if unknown. */
  readonly leader: string;
  /** The leader lease's expiry in execution time, or 0 if there is no lease. */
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

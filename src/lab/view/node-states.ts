import type { StepLine } from "../../node/recorder/trace-line.ts";
import type { NodeState, ReplicaState } from "../debugger/execution.ts";
import { fieldNumber, fieldText } from "../report/record-fields.ts";
import type { NameOf, ViewEntry } from "./entries.ts";
import { statusAfter } from "./faults.ts";

/** A smaller difference is rounding or drift, not a renewal of the leader's lease. */
const RENEWAL_MS_MIN = 2;

/** Tracks the state of each node, and records every change. */
export class NodeStates {
  readonly all: NodeState[] = [];
  readonly #nameOf: NameOf;
  readonly #latest = new Map<string, { readonly state: NodeState; readonly text: string }>();

  constructor(nameOf: NameOf) {
    this.#nameOf = nameOf;
  }

  /** Call for each of a node's entries in order. Returns the index of the new state, if the entry changed it. */
  add(entry: ViewEntry): number | undefined {
    const latest = this.#latest.get(entry.who);
    const state = this.#after(entry, latest?.state);
    const text = JSON.stringify(state);
    if (state === undefined || text === latest?.text) return undefined;
    this.#latest.set(entry.who, { state, text });
    return this.all.push(state) - 1;
  }

  #after(entry: ViewEntry, before: NodeState | undefined): NodeState | undefined {
    const { line } = entry;
    if (line.type === "step")
      return { status: "running", replica: this.#replica(entry, line, before?.replica) };
    const status = statusAfter(line);
    if (status === undefined) return before;
    return status === "down" || line.kind === "started" ? { status } : { ...before, status };
  }

  #replica(
    { at, written }: ViewEntry,
    { input, effects, view }: StepLine,
    before: ReplicaState | undefined,
  ): ReplicaState {
    const number = (field: string): number => fieldNumber(view, field);
    const { leaseEndsAt = 0, stateDurable = 0, writing = 0 } = before ?? {};
    const endsAt = number("leaseLeftMs") === 0 ? 0 : Math.round(at + number("leaseLeftMs"));
    return {
      role: fieldText(view, "role"),
      isServing: view["serving"] === true,
      ballot: fieldText(view, "ballot"),
      promised: fieldText(view, "promised"),
      acceptedMax: fieldText(view, "acceptedMax"),
      leader: number("leader") === 0 ? "" : this.#nameOf(fieldText(view, "leader")),
      leaseEndsAt: Math.abs(endsAt - leaseEndsAt) < RENEWAL_MS_MIN ? leaseEndsAt : endsAt,
      chosen: number("chosen"),
      firstKept: number("firstKept"),
      end: number("end"),
      stateDurable: input["kind"] === "state-durable" ? fieldNumber(input, "watermark") : stateDurable,
      inFlight: number("inFlight"),
      writing: writing - written.length + (fieldNumber(effects, "writeSequence") > 0 ? 1 : 0),
      damaged: number("damaged"),
      epoch: number("epoch"),
    };
  }
}

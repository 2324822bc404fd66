import { type NodeId, ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import type { Value } from "../../core/paxos/value.ts";
import { decodeBatch } from "../../core/wire/commands/command-codec.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import { Answers } from "./answers.ts";
import { ApiAnswers } from "./api-answers.ts";
import { ClusterTimeOracle } from "./cluster-time.ts";
import { ComparisonCache } from "./comparison-cache.ts";
import { EarlyExpiryOracle } from "./early-expiry.ts";
import { checkEvents } from "./event-oracle.ts";
import { Leases } from "./leases.ts";
import { ProtocolOracle, type ProtocolOracleOptions } from "./protocol/protocol-oracle.ts";
import { type Ended, Model } from "./reference/model.ts";
import { checkSlotBudget } from "./slot-budget.ts";
import { type ClockReadings, StaleBounds } from "./stale-bounds.ts";
import { checkState } from "./state-oracle.ts";
import type { StateRows } from "./state-rows.ts";
import { demand, Violation } from "./violation.ts";
import { MachineWatches } from "./watch-log.ts";

export interface ClusterOracleOptions extends Omit<ProtocolOracleOptions, "onChosen"> {
  /** Reads a member's state from its disk. Undefined if it is missing or was deliberately corrupted. */
  readonly stateOf: (index: number) => StateRows | undefined;
  /** Whether any member's disk has been full so far. */
  readonly wasDiskFull: () => boolean;
  /** The rate of each member's monotonic clock relative to true time. */
  readonly clockRates: readonly number[];
  /** The most leases that the members put in a page. */
  readonly pageLeasesMax: number;
  readonly slotBytesMax: number;
  /** Returns the true time in ms. */
  readonly trueMs: () => number;
  /** True time plus all monotonic clock jumps, because cluster time may jump by as much. */
  readonly nowMs: () => number;
  /** Reads the members' monotonic clocks. */
  readonly clocks: () => ClockReadings;
  /** Called when a slot has removed expired keys, before any client can see an effect of that slot. */
  readonly onEnded: (ended: Ended) => void;
}

/**
 * Checks a whole cluster from outside, at every step; docs/internals/PROTOCOL.md says which invariant is checked where.
 * It relies on observed actions and disks, never on self-reported state.
 */
export class ClusterOracle {
  readonly #options: ClusterOracleOptions;
  readonly #protocol: ProtocolOracle;
  readonly #model = new Model();
  readonly #verified = new ComparisonCache();
  readonly #bounds: StaleBounds;
  /** Must receive every client's requests, replies and failures. */
  readonly answers: Answers;
  readonly apiAnswers = new ApiAnswers(this.#model);
  readonly #stamps: ClusterTimeOracle;
  readonly #pace: EarlyExpiryOracle;
  readonly #leases: Leases;

  constructor(options: ClusterOracleOptions) {
    this.#options = options;
    this.#bounds = new StaleBounds(options.clocks);
    this.answers = new Answers(this.#model, this.#bounds, options.pageLeasesMax);
    const rateMax = Math.max(...options.clockRates);
    this.#stamps = new ClusterTimeOracle(rateMax);
    this.#pace = new EarlyExpiryOracle(rateMax);
    this.#leases = new Leases(options);
    this.#protocol = new ProtocolOracle({
      ...options,
      onChosen: (at, value, node) => this.#onChosen(at, value, node),
    });
  }

  /** Checks the events of one machine's watches, which cover the keys under `prefix`. */
  watching(prefix: string): MachineWatches {
    return new MachineWatches(this.#model, prefix, this.#options.wasDiskFull);
  }

  /** Whether the node is or was in the group, according to the slots that any member has learned. */
  hasJoined(node: NodeId): boolean {
    return this.#protocol.hasJoined(node);
  }

  /** Whether the node is a former member of the group. */
  isRemoved(node: NodeId): boolean {
    return this.#protocol.hasJoined(node) && !this.#protocol.isMember(node);
  }

  /** `index` is 0-based: index 0 is member 1. */
  onStep(index: number, step: Step): void {
    this.#protocol.onStep(index, step);
    this.#leases.onStep(index, step);
    const { input, effects, view } = step;
    if (input.kind === "state-durable") this.checkState(index);
    if (input.kind === "propose") this.#onProposed(index, input.bytes);
    for (const notice of effects.notices) {
      if (notice.kind === "serving") this.#stamps.onServing(index, this.#model.metaAt(view.chosen).timeMs);
    }
    if (view.role === "follower") this.#stamps.onDeposed(index);
  }

  /** Called when the member's process exits. */
  onDeath(index: number): void {
    this.#protocol.onDeath(index);
    this.#leases.onDeath(index);
    this.#stamps.onDeposed(index);
  }

  /** Checks the status that a member reports between two iterations. */
  onStatus({ name, applied, revision, keys }: NodeStatus): void {
    const right = this.#model.metaAt(applied);
    demand(
      revision === right.revision && keys === right.keyCount,
      "I18 a state matches its slots",
      () =>
        `${name} shows revision ${revision} and ${keys} keys at watermark ${applied}, ` +
        `but the model has ${right.revision} and ${right.keyCount}`,
    );
  }

  /** Whether all leases and all keys with a TTL have expired. */
  get hasEnded(): boolean {
    const { leaseCount, expiryCount } = this.#model.metaAt(this.#model.watermark);
    return leaseCount + expiryCount === 0;
  }

  /** Runs the checks that need the whole run. */
  finish(): void {
    this.answers.finish();
  }

  #onChosen(at: Slot, value: Value, node: string): void {
    this.#bounds.onLearned();
    if (value.kind !== "batch") {
      this.#model.apply(at, undefined);
      return;
    }
    const batch = decodeBatch(value.bytes);
    if (typeof batch === "string") {
      throw new Violation("I3 a chosen value decodes", `${node} learned slot ${at}: ${batch}`);
    }
    this.answers.onChosen(at, batch);
    const ended = this.#model.apply(at, batch);
    checkSlotBudget(at, this.#model, this.#options.slotBytesMax);
    this.#pace.onApplied(at, batch, this.#model.metaAt(at + 1).timeMs);
    for (const one of ended) this.#options.onEnded(one);
  }

  #onProposed(index: number, bytes: Uint8Array): void {
    const batch = decodeBatch(bytes);
    if (typeof batch === "string") return;
    const nowMs = this.#options.nowMs();
    this.#stamps.onProposed(index, batch.stampMs, nowMs);
    this.#pace.onProposed(batch, nowMs);
  }

  /** Call when a member has started, or written a piece. Each flush is checked anyway. */
  checkState(index: number): void {
    const name = this.#options.names[index] ?? "";
    const state = this.#options.stateOf(index);
    if (state === undefined) return;
    const { learned } = this.#options.diskOf(index).log(ROOT_GROUP).summary;
    demand(
      state.watermark <= learned,
      "I14 no state is ahead of its log",
      () =>
        `${name} has its state at watermark ${state.watermark}, but its log is learned only up to ${learned}`,
    );
    checkState(name, state, this.#model, this.#verified);
    checkEvents(name, state, this.#model);
  }
}

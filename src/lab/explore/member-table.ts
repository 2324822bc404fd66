import { assert, present } from "../../core/base/assert.ts";
import { type NodeId, nodeId, type Slot, slot } from "../../core/base/ids.ts";
import { type BrokenRule, brokenRuleOf } from "./broken-rule.ts";
import { digest128 } from "./digest.ts";
import { MemberRun, type SearchContext } from "./member-run.ts";
import type { MessageTable } from "./message-table.ts";
import { countAt, faultsOf, type MemberEvent, type Scenario } from "./scenario.ts";

/** The result of an event: a new member state, a violation, or out of the scenario's bounds. */
export type Outcome =
  | { readonly kind: "state"; readonly state: number; readonly commits: number }
  | { readonly kind: "broken"; readonly broken: BrokenRule }
  | { readonly kind: "beyond" };

/** An enabled event that changes the state. */
export interface Move {
  readonly event: MemberEvent;
  readonly crashes: number;
  readonly damages: number;
  /** The member's next state, or undefined if the event violates an invariant. */
  readonly to: number | undefined;
  readonly broken: BrokenRule | undefined;
}

/** The search's record of one member state. */
export interface MemberState {
  readonly member: NodeId;
  /** The predecessor state and event that first led here; undefined for the initial state. */
  readonly before: { readonly state: number; readonly event: MemberEvent } | undefined;
  /** The messages sent so far, as a message set id per receiver. */
  readonly outboxes: readonly number[];
  readonly facts: number;
  readonly crashes: number;
  readonly damages: number;
  readonly canRead: boolean;
  /** One past the highest slot that it has ever learned. */
  readonly learned: Slot;
  /** The bounded events that are enabled in this state. */
  readonly candidates: readonly MemberEvent[];
}

/** A state with its cached results. */
interface KnownState extends MemberState {
  readonly outcomes: Map<string, Outcome>;
  readonly deliveries: Map<number, Outcome>;
  readonly arrivals: Map<number, readonly Move[]>;
  readonly reads: Map<Slot, readonly Move[]>;
  moves?: readonly Move[];
}

/**
 * Stores each state of a single member once, with the outcome of each event in it. A group has many states, but a
 * member has few, and the protocol runs only for a new pair of state and event.
 */
export class MemberTable {
  readonly #context: SearchContext;
  readonly #states: KnownState[] = [];
  readonly #ids = new Map<string, number>();
  readonly #outboxes: (readonly number[])[] = [];
  readonly #outboxIds = new Map<string, number>();
  /** The number of actual protocol executions. */
  runs = 0;
  /** The number of events pruned by the scenario's bounds. */
  beyond = 0;
  /** The number of protocol executions in which a follower learned a slot by counting votes. */
  countingRuns = 0;
  readonly #isThorough: boolean;

  /** `isThorough` enables expensive checks of the disks, and that a revisited state behaves identically. */
  constructor(context: SearchContext, isThorough: boolean) {
    this.#context = context;
    this.#isThorough = isThorough;
  }

  get messages(): MessageTable {
    return this.#context.messages;
  }

  /** The names of the members, n1 first. */
  get names(): readonly string[] {
    return this.#context.membership.members.map(({ name }) => name);
  }

  get size(): number {
    return this.#states.length;
  }

  state(id: number): KnownState {
    return present(this.#states[id], "the id of a member's state is known");
  }

  outbox(id: number): readonly number[] {
    return present(this.#outboxes[id], "the id of an outbox is known");
  }

  first(member: NodeId): number {
    return this.#intern(new MemberRun(member, this.#context), undefined);
  }

  /** The transitions caused by bounded events in this state, excluding reads. */
  moves(id: number): readonly Move[] {
    const state = this.state(id);
    state.moves ??= this.#movesOf(id, state.candidates);
    return state.moves;
  }

  /** The transitions caused by the messages in `outbox` in this state. */
  arrivals(id: number, outbox: number): readonly Move[] {
    return this.state(id).arrivals.getOrInsertComputed(outbox, () => {
      const events = this.outbox(outbox).map((message): MemberEvent => ({ kind: "deliver", message }));
      return this.#movesOf(id, events);
    });
  }

  read(id: number, least: Slot): readonly Move[] {
    return this.state(id).reads.getOrInsertComputed(least, () =>
      this.#movesOf(id, [{ kind: "read", least }]),
    );
  }

  /** Returns the memoized outcome of an event. */
  outcome(id: number, event: MemberEvent): Outcome {
    const { deliveries, outcomes } = this.state(id);
    if (event.kind === "deliver")
      return deliveries.getOrInsertComputed(event.message, () => this.#run(id, event));
    return outcomes.getOrInsertComputed(JSON.stringify(event), () => this.#run(id, event));
  }

  /** A run of the member in this state. `note` gets a line for each later event. */
  replay(id: number, note?: (line: string) => void): MemberRun {
    const events: MemberEvent[] = [];
    for (let { before } = this.state(id); before !== undefined; { before } = this.state(before.state)) {
      events.push(before.event);
    }
    let isConclusive = false;
    const run = new MemberRun(this.state(id).member, this.#context, (line) => {
      if (isConclusive) note?.(line());
    });
    for (const event of events.reverse()) run.perform(event);
    isConclusive = true;
    return run;
  }

  #movesOf(id: number, events: readonly MemberEvent[]): readonly Move[] {
    const moves: Move[] = [];
    for (const event of events) {
      const outcome = this.outcome(id, event);
      this.#addMove(id, event, moves);
      const commits = outcome.kind === "state" ? outcome.commits : 0;
      if ((this.#context.scenario.crashes ?? 0) === 0 || faultsOf(event).crashes > 0) continue;
      for (let write = 0; write < commits; write++) this.#addMove(id, { kind: "torn", event, write }, moves);
    }
    return moves;
  }

  #addMove(id: number, event: MemberEvent, moves: Move[]): void {
    const outcome = this.outcome(id, event);
    if (outcome.kind === "beyond" || (outcome.kind === "state" && outcome.state === id)) return;
    moves.push({
      event,
      ...faultsOf(event),
      to: outcome.kind === "state" ? outcome.state : undefined,
      broken: outcome.kind === "broken" ? outcome.broken : undefined,
    });
  }

  #run(id: number, event: MemberEvent): Outcome {
    this.runs++;
    const run = this.replay(id);
    try {
      run.perform(event);
      if (this.#isThorough) run.checkDisk();
    } catch (error) {
      return { kind: "broken", broken: brokenRuleOf(error) };
    }
    if (run.counts.ballots > ballotsOf(this.#context.scenario, run.id)) {
      this.beyond++;
      return { kind: "beyond" };
    }
    if (run.hasCounted) this.countingRuns++;
    const { commits } = run;
    const state = this.#intern(run, { state: id, event });
    if (this.#isThorough) this.#compare(state, run);
    return { kind: "state", state, commits };
  }

  /** Checks that a known event still has the same outcome for `run`, which may have reached `state` by another path. */
  #compare(state: number, run: MemberRun): void {
    for (const [message, outcome] of this.state(state).deliveries) {
      if (outcome.kind !== "state") continue;
      run.perform({ kind: "deliver", message });
      const found = this.#ids.get(digest128(run.describe()));
      assert(found === outcome.state, "equal states react to an event in the same way");
      return;
    }
  }

  #intern(run: MemberRun, before: MemberState["before"]): number {
    const digest = digest128(run.describe());
    const known = this.#ids.get(digest);
    if (known !== undefined) return known;
    const id = this.#states.length;
    this.#ids.set(digest, id);
    const facts = this.#context.facts.setOf(run.facts);
    const { crashes, damages } = run.counts;
    this.#states.push({
      member: run.id,
      before,
      outboxes: this.#sortOut(run.sent),
      facts,
      crashes,
      damages,
      canRead: run.counts.read < countAt(this.#context.scenario.reads, run.id - 1),
      learned: this.#learned(facts),
      candidates: candidates(run, this.#context.scenario),
      outcomes: new Map(),
      deliveries: new Map(),
      arrivals: new Map(),
      reads: new Map(),
    });
    return id;
  }

  #sortOut(sent: Iterable<number>): readonly number[] {
    const byReceiver: number[][] = [];
    for (const { id } of this.#context.membership.members) byReceiver[id] = [];
    for (const id of [...sent].sort((left, right) => left - right)) {
      byReceiver[this.#context.messages.at(id).to]?.push(id);
    }
    return byReceiver.map((ids) => {
      const key = ids.join(",");
      return this.#outboxIds.getOrInsertComputed(key, () => this.#outboxes.push(ids) - 1);
    });
  }

  #learned(facts: number): Slot {
    let learned = 1;
    for (const fact of this.#context.facts.set(facts)) {
      if (fact.kind === "learned" && fact.slot >= learned) learned = fact.slot + 1;
    }
    return slot(learned);
  }
}

/** How many ballots a member may use: one per campaign or leadership transfer to it, plus the extra ones. */
function ballotsOf(scenario: Scenario, member: NodeId): number {
  const { stands, handOver, extraBallots } = scenario;
  return countAt(stands, member - 1) + (handOver?.to === member ? 1 : 0) + countAt(extraBallots, member - 1);
}

function candidates(run: MemberRun, scenario: Scenario): readonly MemberEvent[] {
  const index = run.id - 1;
  const { counts } = run;
  const events: MemberEvent[] = [];
  if (counts.stand < countAt(scenario.stands, index)) events.push({ kind: "stand" });
  if (counts.beat < countAt(scenario.beats, index)) events.push({ kind: "beat" });
  if (counts.propose < countAt(scenario.proposals, index) && run.canPropose) events.push({ kind: "propose" });
  const { handOver } = scenario;
  if (handOver?.from === run.id && counts.handOver === 0 && run.isServing) {
    events.push({ kind: "hand-over", to: nodeId(handOver.to) });
  }
  for (const [place, change] of (scenario.changes ?? []).entries()) {
    const isNew = change.by === run.id && !counts.changes.includes(place);
    if (isNew && run.canChange(change)) events.push({ kind: "change", change: place });
  }
  if (scenario.hasLease && counts.lease === 0) events.push({ kind: "lease" });
  if (run.hasQueue && scenario.disk === "slow") events.push({ kind: "disk" });
  if ((scenario.crashes ?? 0) > 0) {
    events.push({ kind: "restart", damaged: undefined });
    if ((scenario.damages ?? 0) > 0) {
      for (const damaged of run.slotsOnDisk) events.push({ kind: "restart", damaged });
    }
  }
  assert(
    events.every(({ kind }) => kind !== "deliver"),
    "deliveries follow from what others sent",
  );
  return events;
}

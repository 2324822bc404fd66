import { nodeId } from "../../core/base/ids.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { type Bounds, breadthFirst, type Searched, type Slices, searchToEnd } from "./breadth-first.ts";
import type { BrokenRule } from "./broken-rule.ts";
import { ruleBrokenBy } from "./broken-rule.ts";
import { type CounterExample, retrace, Walk } from "./counter-example.ts";
import { FactTable } from "./fact.ts";
import { type Group, GroupMoves } from "./group-moves.ts";
import { checkGroup } from "./group-rules.ts";
import type { SearchContext } from "./member-run.ts";
import { MemberTable } from "./member-table.ts";
import { MessageTable } from "./message-table.ts";
import { playPrelude } from "./prelude.ts";
import type { Scenario } from "./scenario.ts";
import { Symmetry } from "./symmetry.ts";
import { TupleTable } from "./tuple-table.ts";

export interface SearchOptions extends Bounds, Pick<SearchContext, "crypto"> {
  readonly scenario: Scenario;
  /** Whether to merge states that differ only in member names (symmetry reduction). */
  readonly isReduced: boolean;
  /** Whether to check, at some cost, what each disk would recover, and that states considered equal behave alike. */
  readonly isThorough: boolean;
}

export interface SearchResult extends Searched<CounterExample> {
  readonly transitions: number;
  readonly memberStates: number;
  readonly messages: number;
  /** The number of actual protocol executions. */
  readonly runs: number;
  /** Those in which a follower learned a slot by counting votes. */
  readonly countingRuns: number;
  /** The number of events pruned by the scenario's bounds. */
  readonly beyond: number;
}

/**
 * Searches the states of a group breadth first. A group's state is the tuple of its members' states. Each of
 * these holds everything that the member ever sent, so the network has no state of its own.
 */
export class Search {
  readonly table: MemberTable;
  /** The group states in discovery order. */
  readonly groups: TupleTable;
  readonly #options: SearchOptions;
  readonly #messages = new MessageTable();
  readonly #facts = new FactTable();
  readonly #moves: GroupMoves;
  readonly #genesis: Membership;
  readonly #symmetry: Symmetry;
  readonly #parents: number[] = [];
  /** Tuples of fact sets that have passed all checks. */
  readonly #checked: TupleTable;
  readonly #next: Group;
  readonly #factSets: Int32Array;
  #transitions = 0;

  constructor(options: SearchOptions) {
    const { scenario, crypto } = options;
    const count = scenario.voters + (scenario.learners ?? 0);
    const membership = membershipOf(scenario.voters, count);
    this.#options = options;
    this.#genesis = membership;
    this.groups = new TupleTable(count);
    this.#checked = new TupleTable(count);
    this.#next = new Int32Array(count);
    this.#factSets = new Int32Array(count);
    const [messages, facts] = [this.#messages, this.#facts];
    const context = { crypto, scenario, membership, messages, facts };
    this.table = new MemberTable(context, options.isThorough);
    this.#moves = new GroupMoves(this.table, scenario);
    this.#symmetry = new Symmetry(this.table, messages, scenario);
  }

  /** The maximum size of a symmetry class. */
  get symmetryOrder(): number {
    return this.#options.isReduced ? this.#symmetry.order : 1;
  }

  /** Runs the search to completion. Call only once. */
  run(): SearchResult {
    return searchToEnd(this.slices());
  }

  /** Runs the search incrementally. Call only once. */
  *slices(): Slices<SearchResult> {
    const group = this.#next.map((_, index) => this.table.first(nodeId(index + 1)));
    const walk = new Walk(group, this.#moves, (next, move) => move.broken ?? this.#brokenIn(next));
    const broken = playPrelude(walk, this.#options.scenario.prelude ?? []);
    if (broken !== undefined) {
      const counterExample = { broken, steps: walk.steps };
      return this.#result({ end: { kind: "broken", counterExample }, depth: 0, states: 0 });
    }
    this.#addIfNew(group, -1);
    const expanded = group.slice();
    const expand = (index: number): CounterExample | undefined => {
      this.groups.read(index, expanded);
      return this.#isBrokenBehind(index, expanded) ? this.#counterExample(walk, index) : undefined;
    };
    return this.#result(yield* breadthFirst({ size: () => this.groups.size, expand }, this.#options));
  }

  /** Adds a state's successors. Returns true if a successor or a transition violates an invariant. */
  #isBrokenBehind(index: number, group: Group): boolean {
    const next = this.#next;
    return this.#moves.each(group, (member, move) => {
      this.#transitions++;
      if (move.to === undefined) return true;
      next.set(group);
      next[member] = move.to;
      this.#normalize(next);
      return this.#addIfNew(next, index) && this.#brokenIn(next) !== undefined;
    });
  }

  #addIfNew(group: Group, parent: number): boolean {
    if (!this.groups.add(group)) return false;
    this.#parents.push(parent);
    return true;
  }

  #normalize(group: Group): void {
    if (this.#options.isReduced) this.#symmetry.normalize(group);
  }

  /** Returns the invariant that the members' facts violate, if any. */
  #brokenIn(group: Group): BrokenRule | undefined {
    for (let member = 0; member < group.length; member++) {
      this.#factSets[member] = this.table.state(group[member] as number).facts;
    }
    if (this.#checked.has(this.#factSets)) return undefined;
    const facts = [...this.#factSets].map((id) => this.#facts.set(id));
    const broken = ruleBrokenBy(() => checkGroup(facts, this.#genesis));
    if (broken === undefined) this.#checked.add(this.#factSets);
    return broken;
  }

  /** `walk` is at the end of the prelude. */
  #counterExample(walk: Walk, index: number): CounterExample {
    const trail: Group[] = [];
    for (let at = index; at !== -1; at = this.#parents[at] as number) {
      const group = this.#next.slice();
      this.groups.read(at, group);
      trail.push(group);
    }
    const broken = retrace(walk, trail.reverse(), (group) => this.#normalize(group));
    return { broken, steps: walk.steps };
  }

  #result(searched: Searched<CounterExample>): SearchResult {
    return {
      ...searched,
      transitions: this.#transitions,
      memberStates: this.table.size,
      messages: this.#messages.size,
      runs: this.table.runs,
      countingRuns: this.table.countingRuns,
      beyond: this.table.beyond,
    };
  }
}

function membershipOf(voters: number, count: number): Membership {
  const members = Array.from({ length: count }, (_, index) => ({
    id: nodeId(index + 1),
    name: `n${index + 1}`,
    address: { host: "127.0.0.1", port: 7400 + index },
    role: index < voters ? ("voter" as const) : ("learner" as const),
    incarnation: new Uint8Array(16),
  }));
  return { epoch: 1, members, nextNodeId: members.length + 1 };
}

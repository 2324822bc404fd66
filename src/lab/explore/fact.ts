import { present } from "../../core/base/assert.ts";
import type { Ballot, Slot } from "../../core/base/ids.ts";
import type { Value } from "../../core/paxos/value.ts";
import { describeGraph } from "./object-graph.ts";

/** An event in a member's history. The explorer retains it across crashes, even if the member loses it. */
export type Fact =
  /** The member reported a promise for this ballot, or used the ballot itself. */
  | { readonly kind: "promised"; readonly ballot: Ballot }
  /** The member persisted this accepted value. */
  | { readonly kind: "accepted"; readonly slot: Slot; readonly ballot: Ballot; readonly value: Value }
  | { readonly kind: "proposed"; readonly slot: Slot; readonly ballot: Ballot; readonly value: Value }
  /** The member learned that this value is chosen. */
  | { readonly kind: "learned"; readonly slot: Slot; readonly value: Value }
  | { readonly kind: "digest"; readonly watermark: Slot; readonly digest: number }
  /** The member persisted this membership. The initial membership is excluded. */
  | { readonly kind: "governed"; readonly epoch: number }
  /** The member reported this membership as settled. */
  | { readonly kind: "settled"; readonly epoch: number }
  /** The member requested a leadership transfer from this ballot. */
  | { readonly kind: "handed-over"; readonly ballot: Ballot };

/** Interns facts and sets of facts as integer ids. */
export class FactTable {
  readonly #facts: Fact[] = [];
  readonly #ids = new Map<string, number>();
  readonly #sets: (readonly Fact[])[] = [];
  readonly #setIds = new Map<string, number>();

  idOf(fact: Fact): number {
    return this.#ids.getOrInsertComputed(describeGraph(fact), () => this.#facts.push(fact) - 1);
  }

  fact(id: number): Fact {
    return present(this.#facts[id], "the id of a fact is known");
  }

  /** `ids` must be unique, and may be in any order. */
  setOf(ids: Iterable<number>): number {
    const ascending = [...ids].sort((left, right) => left - right);
    const add = () => this.#sets.push(ascending.map((id) => this.fact(id))) - 1;
    return this.#setIds.getOrInsertComputed(ascending.join(","), add);
  }

  set(id: number): readonly Fact[] {
    return present(this.#sets[id], "the id of a set of facts is known");
  }
}

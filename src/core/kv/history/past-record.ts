import type { KeyRecord } from "../key-record.ts";
import type { StateReader } from "../state.ts";
import type { ChangeRecord, EventReader } from "./change-record.ts";
import { NextChange } from "./next-change.ts";
import type { WorkBudget } from "./work-budget.ts";

/** The state and the changes that a historical read needs. */
export interface PastSource<State = Pick<StateReader, "get">> {
  readonly state: State;
  readonly events: EventReader;
}

export type FoundRecord =
  /** `next` is the change that has replaced the record, if any. */
  | { readonly kind: "known"; readonly record: KeyRecord | undefined; readonly next?: ChangeRecord }
  /** The key existed, but this node lacks that record. Its records are known from revision `since` on. */
  | { readonly kind: "forgotten"; readonly since: number };

/** Finds a key's record as of a retained revision. May span several event loop iterations. */
export class PastRecord {
  readonly key: Uint8Array;
  readonly #source: PastSource;
  readonly #next: NextChange;

  /** `revision` must be at least `compacted` on every call to `run`. `later` is as for `NextChange`. */
  constructor(source: PastSource, key: Uint8Array, revision: number, later?: number) {
    this.key = key;
    this.#source = source;
    this.#next = new NextChange(source.events, key, revision, later);
  }

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): FoundRecord | undefined {
    const { state, events } = this.#source;
    const next = this.#next.run(budget)?.replacedBy;
    if (next === undefined) return undefined;
    if (next === "none") return { kind: "known", record: state.get(this.key) };
    if (next === "absent") return { kind: "known", record: undefined };
    const record = events.replacedBy(next, budget);
    return record === "forgotten"
      ? { kind: "forgotten", since: next.revision }
      : { kind: "known", record, next };
  }
}

import type { KeyRecord } from "../key-record.ts";
import type { StateReader } from "../state.ts";
import type { ChangeRecord, EventReader } from "./change-record.ts";
import { NextChange } from "./next-change.ts";
import type { WorkBudget } from "./work-budget.ts";

/** The state and the changes that a read of the past needs. */
export interface PastSource<State = Pick<StateReader, "get">> {
  readonly state: State;
  readonly events: EventReader;
}

export type FoundRecord =
  | { readonly kind: "known"; readonly record: KeyRecord | undefined }
  /** The key existed, but its record predates the retained window. Its records are known from revision `since` on. */
  | { readonly kind: "forgotten"; readonly since: number };

/** Finds a key's record as it was after a retained revision. This may take several turns of the loop. */
export class PastRecord {
  readonly key: Uint8Array;
  readonly #source: PastSource;
  readonly #next: NextChange;

  /** `revision` is above `compacted`, and must be so at each run. */
  constructor(source: PastSource, key: Uint8Array, revision: number) {
    this.key = key;
    this.#source = source;
    this.#next = new NextChange(source.events, key, revision);
  }

  /** Undefined when the budget ran out first. */
  run(budget: WorkBudget): FoundRecord | undefined {
    const { state, events } = this.#source;
    const next = this.#next.run(budget);
    if (next === undefined) return undefined;
    if (next === "none") return { kind: "known", record: state.get(this.key) };
    const { previousRevision } = next;
    if (previousRevision > events.compacted)
      return { kind: "known", record: events.at(this.key, previousRevision, budget).record };
    return wasThereBefore(next)
      ? { kind: "forgotten", since: next.revision }
      : { kind: "known", record: undefined };
  }
}

/** Whether there was a record that the change replaced or deleted. */
function wasThereBefore({ previousRevision, record, revision }: ChangeRecord): boolean {
  return previousRevision > 0 && record?.createRevision !== revision;
}

/** A node's own description of its state at one moment. */
export interface ReplicaState {
  readonly name: string;
  /** Every slot below this is applied. */
  readonly applied: number;
  readonly revision: number;
  readonly keys: number;
}

/**
 * The state is a function of the applied slots. So all nodes that have applied equally many, now or later,
 * have the same revision and as many keys. This finds a replica that has diverged even if no client reads from
 * it.
 */
export class ReplicaAgreement {
  readonly #seen = new Map<number, ReplicaState>();

  /** Why the state contradicts one that was shown before; undefined when it does not. */
  contradiction(state: ReplicaState): string | undefined {
    const known = this.#seen.get(state.applied);
    if (known === undefined) {
      this.#seen.set(state.applied, state);
      return undefined;
    }
    if (known.revision === state.revision && known.keys === state.keys) return undefined;
    return `with all slots below ${state.applied} applied, ${describe(known)} and ${describe(state)}`;
  }
}

function describe({ name, revision, keys }: ReplicaState): string {
  return `${name} was at revision ${revision} with ${keys} keys`;
}

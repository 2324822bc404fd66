import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { NOBODY, type Slot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { type Principal, unlessExpired } from "../../../core/kv/access/principal.ts";
import type { ReplicaView } from "../../../core/paxos/effects.ts";
import type { CopiedPrincipal, CopiedPrincipals, PrincipalsFile } from "../base/node-deps.ts";
import type { NodeKeys } from "../base/node-keys.ts";
import type { ClusterClock } from "../replica/cluster-clock.ts";
import type { State } from "../state/state.ts";

/** A principal's permissions and credentials. */
export type KnownPrincipal = Omit<Principal, "former"> & Partial<Pick<Principal, "former">>;

type PrincipalsState = Pick<State, "hasBegun" | "isLost"> & {
  readonly machine: Pick<State["machine"], "principals">;
};

/** The root group's components. */
interface Home {
  readonly state: PrincipalsState & Pick<State, "applied">;
  readonly time: Pick<ClusterClock, "timeMs">;
  readonly consensus: { readonly view: Pick<ReplicaView, "end" | "chosen" | "leader"> };
}

/**
 * The principals as of the last applied slot. The initial admin is also accepted until the first command registers it. After
 * that only the log counts, so a revocation is final. A node that has lost its state uses its saved copy.
 */
export class KnownPrincipals {
  readonly #firstAdmin: NodeKeys["founder"];
  readonly #state: Home["state"];
  readonly #time: Home["time"];
  readonly #consensus: Home["consensus"];
  readonly #clock: Pick<Clock, "wallMs">;
  /** The end of the log when the node started. */
  readonly #startEnd: Slot;
  /** Used while there is no state. */
  readonly #copy: Pick<PrincipalsCopy, "get">;
  /** The current epoch lasts while this table is unchanged, and the cluster time stays between `fromMs` and `untilMs`. */
  #basis: { table: object; changes: number; fromMs: number; untilMs: number } | undefined;
  #epoch = 0;

  constructor(
    firstAdmin: NodeKeys["founder"],
    home: Home,
    copy: Pick<PrincipalsCopy, "get">,
    clock: Pick<Clock, "wallMs">,
  ) {
    this.#clock = clock;
    this.#firstAdmin = firstAdmin;
    this.#state = home.state;
    this.#time = home.time;
    this.#consensus = home.consensus;
    this.#startEnd = home.consensus.view.end;
    this.#copy = copy;
  }

  /** After a full cluster shutdown, an acknowledged key change may be in every log but not yet in any state. */
  get isBehind(): boolean {
    const { applied, isLost } = this.#state;
    const { leader, chosen } = this.#consensus.view;
    // The last slots of the log may never be chosen.
    return !isLost && applied < this.#startEnd && (leader === NOBODY || applied < chosen);
  }

  /** Incremented whenever a permission may have been lost: the table changed, a key expired, or its grace period ended. */
  get epoch(): number {
    const [table, basis, { timeMs }] = [this.#state.machine.principals, this.#basis, this.#time];
    const { changes } = table;
    if (
      basis?.table === table &&
      basis.changes === changes &&
      basis.fromMs <= timeMs &&
      timeMs < basis.untilMs
    )
      return this.#epoch;
    const endsMs = table
      .entries()
      .flatMap(([, { former, expires }]) => [former?.untilMs ?? [], expires?.timeMs ?? []].flat());
    const fromMs = Math.max(...endsMs.filter((endMs) => endMs <= timeMs));
    this.#basis = { table, changes, fromMs, untilMs: Math.min(...endsMs.filter((endMs) => endMs > timeMs)) };
    return ++this.#epoch;
  }

  get(id: string): KnownPrincipal | undefined {
    if (this.#state.isLost) return this.#copy.get(id);
    if (this.#firstAdmin?.id === id && !this.#state.hasBegun)
      return { role: "admin", prefix: EMPTY_BYTES, verifier: this.#firstAdmin.verifier };
    return unlessExpired(this.#state.machine.principals.resolved(id), this.#time.timeMs, this.#clock);
  }

  /**
   * The verifiers that are valid for a principal now: the previous secret remains valid for a while after a rotation.
   * Undefined when another node may know it, because this one has not applied anything yet, or has lost its state.
   */
  keysOf(id: string): readonly Uint8Array[] | undefined {
    const known = this.get(id);
    if (known === undefined) {
      return this.#state.hasBegun && !this.#state.isLost ? [] : undefined;
    }
    const { verifier, former } = known;
    return former !== undefined && this.#time.timeMs < former.untilMs
      ? [verifier, former.verifier]
      : [verifier];
  }
}

/** Writing blocks the node, so consecutive changes are batched. */
const PAUSE_MS = 1000;
const PAUSE_AFTER_FAILURE_MS = 60_000;

/**
 * A copy of the principals stored outside the state, so that a node that has lost its state can still authorize a
 * request to fetch a new one. It may predate a revocation.
 */
export class PrincipalsCopy {
  /** If absent, no copy is kept. */
  readonly #principalsFile: PrincipalsFile | undefined;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #state: PrincipalsState;
  #read: CopiedPrincipals | undefined;
  /** The last table written. A state installed from a snapshot has a new table with its own change count. */
  #written: { readonly table: object; readonly changes: number } | undefined;
  #notBeforeMs = 0;

  constructor(
    principalsFile: PrincipalsFile | undefined,
    clock: Pick<Clock, "nowMs">,
    state: PrincipalsState,
  ) {
    this.#principalsFile = principalsFile;
    this.#clock = clock;
    this.#state = state;
  }

  /** As of the last start. */
  get(id: string): CopiedPrincipal | undefined {
    this.#read ??= this.#principalsFile?.read() ?? new Map();
    return this.#read.get(id);
  }

  /** Writes the table if it was changed. */
  tick(): void {
    const file = this.#principalsFile;
    if (file === undefined || this.#state.isLost || !this.#state.hasBegun) return;
    const table = this.#state.machine.principals;
    const { changes } = table;
    if (this.#written?.table === table && this.#written.changes === changes) return;
    const nowMs = this.#clock.nowMs();
    if (nowMs < this.#notBeforeMs) return;
    // The copy has no expiries.
    const isWritten = file.write(new Map(table.entries().filter(([, { expires }]) => expires === undefined)));
    if (isWritten) this.#written = { table, changes };
    this.#notBeforeMs = nowMs + (isWritten ? PAUSE_MS : PAUSE_AFTER_FAILURE_MS);
  }
}

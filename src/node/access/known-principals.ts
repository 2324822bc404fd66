import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Clock } from "../../base/seams.ts";
import type { Principal } from "../../kv/access/principal.ts";
import type { ClusterClock } from "../cluster-clock.ts";
import type { State } from "../state/state.ts";
import type { NodeKeys } from "./node-keys.ts";

/** A principal's rights, and what it proves itself with. */
export type KnownPrincipal = Omit<Principal, "former"> & Partial<Pick<Principal, "former">>;

export interface KnownPrincipalsDeps {
  readonly founder: NodeKeys["founder"];
  readonly state: { readonly machine: Pick<State["machine"], "principals"> } & Pick<
    State,
    "hasBegun" | "isLost"
  >;
  readonly time: Pick<ClusterClock, "timeMs">;
  /** Used while there is no state. */
  readonly copy: Pick<PrincipalsCopy, "get">;
}

/**
 * Who may use the cluster, as of the last slot that this node has applied. Until the log has begun the founder may,
 * too: the first command makes a principal of it, and from then on only the log counts, so that a revocation is final.
 * A node that has lost its state uses the copy that it has kept.
 */
export class KnownPrincipals {
  readonly #deps: KnownPrincipalsDeps;

  constructor(deps: KnownPrincipalsDeps) {
    this.#deps = deps;
  }

  get(id: string): KnownPrincipal | undefined {
    const { founder, state, copy } = this.#deps;
    if (state.isLost) return copy.get(id);
    if (founder?.id !== id || state.hasBegun) return state.machine.principals.get(id);
    return { role: "admin", prefix: EMPTY_BYTES, verifier: founder.verifier };
  }

  /**
   * The verifiers that are valid for a principal now: the secret before a rotation stays good for a while. Undefined when
   * another node may know it, because this one has not applied anything yet, or has lost its state.
   */
  keysOf(id: string): readonly Uint8Array[] | undefined {
    const known = this.get(id);
    if (known === undefined) {
      const { state } = this.#deps;
      return state.hasBegun && !state.isLost ? [] : undefined;
    }
    const { verifier, former } = known;
    return former !== undefined && this.#deps.time.timeMs < former.untilMs
      ? [verifier, former.verifier]
      : [verifier];
  }
}

/** Omits the secret from before a rotation, because a node without a state cannot tell when it expires. */
export type CopiedPrincipal = Omit<Principal, "former">;
export type CopiedPrincipals = ReadonlyMap<string, CopiedPrincipal>;

/** Where the copy is kept. Neither function throws: a node can do without a copy. */
export interface PrincipalsFile {
  /** Empty when there is no copy that can be used. */
  readonly read: () => CopiedPrincipals;
  /** Whether it is on disk. */
  readonly write: (principals: CopiedPrincipals) => boolean;
}

export interface PrincipalsCopyDeps {
  /** Absent, no copy is kept. */
  readonly principalsFile?: PrincipalsFile | undefined;
  readonly clock: Pick<Clock, "nowMs">;
  readonly state: { readonly machine: Pick<State["machine"], "principals"> } & Pick<
    State,
    "hasBegun" | "isLost"
  >;
}

/** The node stands still while it writes, so changes in a row are written together. */
const PAUSE_MS = 1000;
const PAUSE_AFTER_FAILURE_MS = 60_000;

/**
 * A copy of the principals outside the state, so that a node that has lost its state still knows who may tell it to
 * fetch another. It may be older than a revocation.
 */
export class PrincipalsCopy {
  readonly #deps: PrincipalsCopyDeps;
  #read: CopiedPrincipals | undefined;
  /** The table that was written last. A state from a snapshot has another one, which counts its changes anew. */
  #written: { readonly table: object; readonly changes: number } | undefined;
  #notBeforeMs = 0;

  constructor(deps: PrincipalsCopyDeps) {
    this.#deps = deps;
  }

  /** As of the last start. */
  get(id: string): CopiedPrincipal | undefined {
    this.#read ??= this.#deps.principalsFile?.read() ?? new Map();
    return this.#read.get(id);
  }

  /** Writes the table if it was changed. */
  tick(): void {
    const { principalsFile: file, clock, state } = this.#deps;
    if (file === undefined || state.isLost || !state.hasBegun) return;
    const table = state.machine.principals;
    const { changes } = table;
    if (this.#written?.table === table && this.#written.changes === changes) return;
    const nowMs = clock.nowMs();
    if (nowMs < this.#notBeforeMs) return;
    const isWritten = file.write(new Map(table.entries()));
    if (isWritten) this.#written = { table, changes };
    this.#notBeforeMs = nowMs + (isWritten ? PAUSE_MS : PAUSE_AFTER_FAILURE_MS);
  }
}

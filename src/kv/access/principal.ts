/** A principal's access to the keys below its prefix. An admin may also manage the cluster. */
export type Role = "admin" | "read-write" | "read-only";

/** The order is part of the data format: append only. */
export const ROLES: readonly Role[] = ["admin", "read-write", "read-only"];

/** A user of the cluster. Only a verifier derived from its secret is stored. */
export interface Principal {
  readonly role: Role;
  /** All keys that it may touch start with this; empty: any. */
  readonly prefix: Uint8Array;
  /** VERIFIER_BYTES. */
  readonly verifier: Uint8Array;
  /** The verifier before the last rotation. It is valid while cluster time is below `untilMs`. */
  readonly former: { readonly verifier: Uint8Array; readonly untilMs: number } | undefined;
  /**
   * Tells this principal from earlier ones with its id. A rotation keeps it. The first admin has none, and neither has a
   * principal that was created before all members ran 0.3.0.
   */
  readonly serial?: number;
}

/** The principals as of one node's last applied slot. */
export interface PrincipalTable {
  get(id: string): Principal | undefined;
  /** Cluster time now, as well as the node can tell, ms. */
  readonly timeMs: number;
  /** The table includes every change acknowledged more than this many ms ago. Undefined if the node cannot tell. */
  readonly ageMs: number | undefined;
}

import { copyBytes, EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { hasOrigin } from "../../core/base/incarnation.ts";
import { shareLineage } from "../../core/base/lineage.ts";
import type { HelloReply } from "../../core/wire/members/hello-messages.ts";
import type { KnownNode } from "./directory.ts";

export type Welcome = Extract<HelloReply, { kind: "welcome" }>;

/**
 * `successor`: the client has just switched to this cluster. `candidate`: it may do so later. `unproven`: the node
 * cannot show yet which history it belongs to.
 */
type Standing = "own" | "successor" | "candidate" | "unproven" | "foreign";

/**
 * Pins a client to the first cluster that it connects to, unless a restored cluster replaces that one. A restored
 * cluster can also be a copy of a running one. The client therefore switches only after its own cluster stops
 * responding, and never switches back. Bootstrap IDs distinguish clusters created from the same files.
 */
export class OwnCluster {
  /** Empty until the first welcome. */
  id: Uint8Array = EMPTY_BYTES;
  #bootstrapId: Uint8Array | undefined;
  /** The highest epoch that a bootstrapped node has reported. */
  #epoch = 0;
  /** Previously used cluster IDs and bootstrap IDs, in hex. */
  readonly #left = new Set<string>();
  /** Nodes of a restored cluster that have responded since the client lost its last link. */
  readonly #candidates = new Set<KnownNode>();

  /** `nodes` lists all nodes known to the client. */
  onWelcome(welcome: Welcome, node: KnownNode, nodes: readonly KnownNode[]): Standing {
    const standing = this.#standingOf(welcome);
    if (standing === "own") return this.#take(welcome, standing);
    if (standing !== "candidate") return standing;
    // A surviving node of a failed cluster has no leader.
    if (welcome.leader === undefined || nodes.some(({ phase }) => phase.kind === "up")) return "candidate";
    // A client tries all other nodes before reconnecting to the same one.
    const isSecondTime = this.#candidates.has(node);
    this.#candidates.add(node);
    if (!isSecondTime && this.#candidates.size < nodes.length) return "candidate";
    this.#left.add(this.id.toHex());
    if (this.#bootstrapId !== undefined) this.#left.add(this.#bootstrapId.toHex());
    this.#bootstrapId = undefined;
    this.#epoch = 0;
    return this.#take(welcome, "successor");
  }

  #standingOf({ clusterId, bootstrapId, pending, epoch = 0 }: Welcome): Standing {
    if (this.id.length === 0) return "own";
    if (!equalBytes(this.id, clusterId)) {
      // The files of a lost cluster have its lineage, but bootstrap an empty store.
      const isRestored = shareLineage(this.id, clusterId) && !hasOrigin(bootstrapId, "init");
      if (!isRestored || this.#left.has(clusterId.toHex())) return "foreign";
      return pending === undefined ? "candidate" : "unproven";
    }
    if (bootstrapId === undefined) return pending !== undefined && this.#epoch > 0 ? "unproven" : "own";
    // A cluster that replaced all its early members before 0.9.0 has no bootstrap id, but a higher epoch than a new one.
    if (this.#bootstrapId === undefined) return epoch < this.#epoch ? "unproven" : "own";
    if (equalBytes(this.#bootstrapId, bootstrapId)) return "own";
    return hasOrigin(bootstrapId, "restore") && !this.#left.has(bootstrapId.toHex())
      ? "candidate"
      : "foreign";
  }

  #take({ clusterId, bootstrapId, pending, epoch = 0 }: Welcome, standing: Standing): Standing {
    this.id = clusterId;
    this.#bootstrapId ??= bootstrapId && copyBytes(bootstrapId);
    if (pending === undefined) this.#epoch = Math.max(this.#epoch, epoch);
    this.#candidates.clear();
    return standing;
  }
}

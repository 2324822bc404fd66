import { EMPTY_BYTES, equalBytes, toHex } from "../../core/base/bytes.ts";
import { shareLineage } from "../../core/base/lineage.ts";
import type { HelloReply } from "../../core/wire/members/hello-messages.ts";
import type { KnownNode } from "./directory.ts";

export type Welcome = Extract<HelloReply, { kind: "welcome" }>;

/** `successor`: the client has just changed to this cluster. `candidate`: it may do so later. */
type Standing = "own" | "successor" | "candidate" | "foreign";

/**
 * A client uses the first cluster that welcomes it, and no other, except for a restored cluster that has replaced its
 * own. A restored cluster can also be a copy beside the living one. So the client changes only once its own cluster has
 * failed to answer, and it never changes back.
 */
export class OwnCluster {
  /** Empty until the first welcome. */
  id: Uint8Array = EMPTY_BYTES;
  /** The ids of the clusters that the client has left, in hex. */
  readonly #left = new Set<string>();
  /** The nodes at which a restored cluster has answered since the client lost its last link. */
  readonly #candidates = new Set<KnownNode>();

  /** `nodes` are all that the client knows. */
  onWelcome({ clusterId, leader }: Welcome, node: KnownNode, nodes: readonly KnownNode[]): Standing {
    if (this.id.length === 0 || equalBytes(this.id, clusterId)) return this.#take(clusterId, "own");
    if (!shareLineage(this.id, clusterId) || this.#left.has(toHex(clusterId))) return "foreign";
    // A leftover node of a lost cluster has no leader.
    if (leader === undefined || nodes.some(({ phase }) => phase.kind === "up")) return "candidate";
    // Before it greets a node again, a client greets all others.
    const isSecondTime = this.#candidates.has(node);
    this.#candidates.add(node);
    if (!isSecondTime && this.#candidates.size < nodes.length) return "candidate";
    this.#left.add(toHex(this.id));
    return this.#take(clusterId, "successor");
  }

  #take(id: Uint8Array, standing: Standing): Standing {
    this.id = id;
    this.#candidates.clear();
    return standing;
  }
}

import { equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Remote } from "../../../core/transport/handshake/keyring.ts";
import type { NodeKeys } from "./node-keys.ts";

/** How long the key before a change stays valid: the member may learn of the change later than the others. */
const FORMER_KEY_MS = 30_000;

interface Pin {
  readonly key: Uint8Array;
  readonly former: { readonly key: Uint8Array; readonly untilMs: number } | undefined;
}

/** Why a node is not the member that it claims to be. */
export type PinProblem = "no-key" | "other-key" | "key-of-another";

/**
 * The keys by which members prove who they are, as the membership has them. Keys of removed members are remembered as
 * long as the process lives, so that none of them returns under the id of a new member.
 */
export class PinnedKeys {
  readonly #clock: Clock;
  readonly #unlisted: NodeKeys["memberKeys"];
  readonly #pins = new Map<NodeId, Pin>();

  /** `unlisted`: the keys of members for which the membership has none. */
  constructor(clock: Clock, unlisted?: NodeKeys["memberKeys"]) {
    this.#clock = clock;
    this.#unlisted = unlisted;
  }

  /** Takes over the keys of the present membership. */
  follow(members: readonly Member[]): void {
    for (const { id, key = this.#unlisted?.get(id) } of members) {
      const pin = this.#pins.get(id);
      if (key === undefined || (pin !== undefined && equalBytes(pin.key, key))) continue;
      const former = pin && { key: pin.key, untilMs: this.#clock.nowMs() + FORMER_KEY_MS };
      this.#pins.set(id, { key, former });
    }
  }

  keyOf(node: NodeId): Uint8Array | undefined {
    return this.#pins.get(node)?.key;
  }

  /**
   * Why the other end of a link is not this member. Undefined when it is, and also for a member that this node does not
   * know yet, which has proven that it holds the cluster's key.
   */
  problem(node: NodeId, remote: Remote | undefined): PinProblem | undefined {
    const nowMs = this.#clock.nowMs();
    if (remote?.kind !== "node") return "no-key";
    const pin = this.#pins.get(node);
    if (pin !== undefined) return isTaken(pin, remote.key, nowMs) ? undefined : "other-key";
    const isOfAnother = [...this.#pins.values()].some((other) => isTaken(other, remote.key, nowMs));
    return isOfAnother ? "key-of-another" : undefined;
  }

  has(node: NodeId): boolean {
    return this.#pins.has(node);
  }
}

function isTaken({ key, former }: Pin, presented: Uint8Array, nowMs: number): boolean {
  if (equalBytes(key, presented)) return true;
  return former !== undefined && nowMs < former.untilMs && equalBytes(former.key, presented);
}

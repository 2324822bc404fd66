import { equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Remote } from "../../../core/transport/handshake/keyring.ts";
import type { NodeKeys } from "../base/node-keys.ts";

/** How long the previous key stays valid, since the member may learn of the change later than the others. */
const FORMER_KEY_MS = 30_000;

interface Pin {
  readonly key: Uint8Array;
  readonly former: { readonly key: Uint8Array; readonly untilMs: number } | undefined;
}

/** Why a peer failed to authenticate as a member. */
export type PinProblem = "no-key" | "other-key" | "stranger";

/** The members that this node trusts, and the keys that authenticate them. */
export class PinnedKeys {
  readonly #clock: Clock;
  readonly #unlisted: NodeKeys["memberKeys"];
  readonly #pins = new Map<NodeId, Pin>();
  #members: readonly Member[] = [];

  /** `unlisted` holds fallback keys for members that have no key in the membership. */
  constructor(clock: Clock, unlisted?: NodeKeys["memberKeys"]) {
    this.#clock = clock;
    this.#unlisted = unlisted;
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** Replaces the set of trusted peers: the members, and the nodes whose keys an operator has `approved`. */
  follow(members: readonly Member[], approved: ReadonlyMap<NodeId, Uint8Array> = new Map()): void {
    this.#members = members;
    const peers = [...members, ...Array.from(approved, ([id, key]) => ({ id, key }))];
    for (const node of this.#pins.keys()) if (!peers.some(({ id }) => id === node)) this.#pins.delete(node);
    for (const { id, key = this.#unlisted?.get(id) } of peers) {
      const pin = this.#pins.get(id);
      if (key === undefined || (pin !== undefined && equalBytes(pin.key, key))) continue;
      const former = pin && { key: pin.key, untilMs: this.#clock.nowMs() + FORMER_KEY_MS };
      this.#pins.set(id, { key, former });
    }
  }

  has(key: Uint8Array): boolean {
    return this.#pins.values().some((pin) => equalBytes(pin.key, key));
  }

  keyOf(node: NodeId): Uint8Array | undefined {
    return this.#pins.get(node)?.key;
  }

  /** Why the peer fails to authenticate as this member, or undefined on success. */
  problem(node: NodeId, remote: Remote | undefined): PinProblem | undefined {
    if (remote?.kind !== "node") return "no-key";
    const pin = this.#pins.get(node);
    if (pin === undefined) return "stranger";
    return isTaken(pin, remote.key, this.#clock.nowMs()) ? undefined : "other-key";
  }
}

function isTaken({ key, former }: Pin, presented: Uint8Array, nowMs: number): boolean {
  if (equalBytes(key, presented)) return true;
  return former !== undefined && nowMs < former.untilMs && equalBytes(former.key, presented);
}

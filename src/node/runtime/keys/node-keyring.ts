import { assert, unreachable } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { KeyPair, Keyring } from "../../../core/transport/handshake/keyring.ts";
import { rootIdOf, rootVerifierOf } from "../../../core/transport/handshake/member-root.ts";
import type { KeyChange } from "../../../core/wire/request-messages.ts";
import type { NodeDeps } from "../base/node-deps.ts";
import type { LocalPrincipal, NodeKeys } from "../base/node-keys.ts";
import type { Roster } from "../base/roster.ts";
import type { KnownPrincipals } from "./known-principals.ts";

type Host = Pick<NodeDeps, "storage" | "crypto" | "random" | "saveKeys" | "localPrincipal">;

/** The current keys that a node uses to accept and open links. */
export class NodeKeyring implements Keyring {
  readonly #deps: Host;
  /** Provides this node's key as listed in the membership. */
  readonly #roster: Pick<Roster, "keyOf" | "members">;
  readonly #principals: KnownPrincipals;
  #keys: NodeKeys;
  /** The keys whose rotation may continue here: only the one added last, or after a restart all that this node has. */
  #rotating: readonly Uint8Array[];
  /** The verifiers of the members' roots by id, and the members for which they were derived. */
  #roots:
    | { readonly members: Roster["members"]; readonly byId: Map<string, readonly Uint8Array[]> }
    | undefined;

  constructor(
    keys: NodeKeys,
    deps: Host,
    roster: Pick<Roster, "keyOf" | "members">,
    principals: KnownPrincipals,
  ) {
    this.#deps = deps;
    this.#roster = roster;
    this.#principals = principals;
    this.#keys = keys;
    this.#rotating = keys.clusterKeys;
  }

  /**
   * Updates the keys on disk and in memory, and returns the newest public key. Refuses a step of a rotation that another has
   * overtaken, because members that finished different rotations could no longer connect.
   */
  change(change: KeyChange): Uint8Array | "overtaken" {
    if (change.kind === "new-pair") return this.#apply(change);
    const { kind, key } = change;
    if (kind === "add-cluster-key") this.#rotating = [key];
    if (this.#rotating.some((one) => equalBytes(one, key))) return this.#apply(change);
    if (kind === "use-cluster-key") {
      // Other members may have switched to this key. So accept it, and let no running rotation drop it.
      this.#apply({ kind: "add-cluster-key", key });
      this.#rotating = [];
    }
    return "overtaken";
  }

  #apply(change: KeyChange): Uint8Array {
    const { crypto, random, saveKeys } = this.#deps;
    const newPair = (): KeyPair => crypto.keyPair(random.bytes(32));
    const [known] = this.pairs;
    assert(known !== undefined, "a member has a key pair");
    const keys = changedKeys(this.#keys, change, { known, newPair });
    saveKeys?.(keys);
    this.#keys = keys;
    this.#roots = undefined;
    return (keys.pairs.at(-1) ?? known).publicKey;
  }

  /** Once the membership lists this node's new key pair, moves it to the top of the file, where tools run as root look for it. */
  followRoster(): void {
    if (this.#keys.pairs.length === 1 || this.pairs[0] === this.#keys.pairs[0]) return;
    this.#keys = { ...this.#keys, pairs: this.pairs };
    try {
      this.#deps.saveKeys?.(this.#keys);
    } catch {
      // A full disk must not stop the node, which does not depend on the order. The next start tries again.
    }
  }

  /** The registered key pair comes first, because the other members accept only that one. */
  get pairs(): readonly KeyPair[] {
    const { pairs } = this.#keys;
    const known = this.#roster.keyOf(this.#deps.storage.identity.node);
    const isKnown = ({ publicKey }: KeyPair): boolean => known !== undefined && equalBytes(publicKey, known);
    const first = pairs.find(isKnown);
    return first === undefined ? pairs : [first, ...pairs.filter((pair) => pair !== first)];
  }

  get clusterId(): Uint8Array {
    return this.#deps.storage.identity.clusterId;
  }

  get localPrincipal(): Pick<LocalPrincipal, "id"> | undefined {
    return this.#deps.localPrincipal;
  }

  get clusterKeys(): readonly Uint8Array[] {
    return this.#keys.clusterKeys;
  }

  /** Fallback keys for members that have no key in the membership. */
  get memberKeys(): NodeKeys["memberKeys"] {
    return this.#keys.memberKeys;
  }

  get isBehind(): boolean {
    return this.#principals.isBehind;
  }

  principalKeys(id: string): readonly Uint8Array[] | undefined {
    const { localPrincipal } = this.#deps;
    if (localPrincipal?.id === id) return [localPrincipal.verifier];
    const [ofPrincipal, ofRoot] = [this.#principals.keysOf(id), this.rootKeys(id)];
    // A principal may have the same id as a member's root. Each authenticates with its own key.
    return ofRoot === undefined ? ofPrincipal : [...(ofPrincipal ?? []), ...ofRoot];
  }

  isAdmin(id: string): boolean {
    const isRoot = this.localPrincipal?.id === id || this.rootKeys(id) !== undefined;
    return isRoot || this.#principals.get(id)?.role === "admin";
  }

  /** The verifiers of a member's root, one for each valid cluster key. Undefined for any other id. */
  rootKeys(id: string): readonly Uint8Array[] | undefined {
    const { members } = this.#roster;
    if (this.#roots?.members !== members) this.#roots = { members, byId: new Map() };
    const { byId } = this.#roots;
    if (byId.size > 0) return byId.get(id);
    for (const { id: node, name, key = this.memberKeys?.get(node) } of members) {
      if (key === undefined) continue;
      const verifiers = this.clusterKeys.map((shared) => rootVerifierOf(key, shared, this.#deps.crypto));
      byId.set(rootIdOf(name), verifiers);
    }
    return byId.get(id);
  }
}

/** Older keys are discarded. A rotation needs three of each kind, and more if it was interrupted. */
const KEPT_MAX = 8;

/** Returns the keys after a change. Idempotent. `known` is the pair registered with the other members. */
export function changedKeys(
  keys: NodeKeys,
  change: KeyChange,
  { known, newPair }: { readonly known: KeyPair; readonly newPair: () => KeyPair },
): NodeKeys {
  switch (change.kind) {
    case "new-pair":
      return { ...keys, pairs: kept(known, [...keys.pairs, newPair()]) };
    case "add-cluster-key": {
      const [first = change.key] = keys.clusterKeys;
      // The active key stays first, even if it is added again.
      const added = equalBytes(first, change.key) ? [] : [change.key];
      return { ...keys, clusterKeys: kept(first, [...without(keys.clusterKeys, change.key), ...added]) };
    }
    case "use-cluster-key":
      return { ...keys, clusterKeys: [change.key, ...without(keys.clusterKeys, change.key)] };
    case "keep-cluster-key":
      return { ...keys, clusterKeys: [change.key] };
    default:
      return unreachable(change);
  }
}

/** `first`, followed by the most recent of the other keys. */
function kept<Kept>(first: Kept, all: readonly Kept[]): readonly Kept[] {
  return [first, ...all.filter((one) => one !== first).slice(-KEPT_MAX)];
}

function without(keys: readonly Uint8Array[], key: Uint8Array): readonly Uint8Array[] {
  return keys.filter((other) => !equalBytes(other, key));
}

import { copyBytes, equalBytes } from "../../../core/base/bytes.ts";
import { nodeId } from "../../../core/base/ids.ts";
import { createdMsOf, hasOrigin } from "../../../core/base/incarnation.ts";
import { memberOf } from "../../../core/paxos/membership/membership-step.ts";
import type { PeerHello } from "../../../core/wire/members/hello-messages.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { NodeBase } from "../replica/context.ts";

const FIRST = nodeId(1);
/** The epoch of a cluster whose membership has not changed since its first entry. */
const BOOTSTRAPPED_EPOCH = 2;
/** The revision of the principals once the first admin is created. */
const BOOTSTRAPPED_ACCESS_REVISION = 2;
/** The start count recorded for a disk that this node knows of only indirectly. */
const NEVER_MET = 0;

interface Context extends Pick<NodeBase, "commits" | "homeState" | "identity" | "roster" | "storage"> {
  readonly keyring: NodeKeyring | undefined;
}

type Conflict =
  | { readonly kind: "refused"; readonly code: "foreign"; readonly message: string }
  | { readonly kind: "amnesia"; readonly message: string };

/**
 * Distinguishes clusters that were bootstrapped from the same files and share a cluster id. A disk takes part in one
 * bootstrap only, so the incarnation of the first initial member serves as the *bootstrap id*. It outlives that member
 * in the peer records, and later members learn it from a hello.
 */
export class Bootstrap {
  readonly #context: Context;
  #id: Uint8Array | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Undefined until this node has learned it. It never changes afterwards. */
  get id(): Uint8Array | undefined {
    this.#id ??= this.#context.roster.diskOf(FIRST) ?? this.#storedId();
    return this.#id;
  }

  /** Call with an admitted peer's hello. */
  learn({ node, bootstrapId }: PeerHello): void {
    if (this.id !== undefined || bootstrapId === undefined) return;
    const { roster, commits } = this.#context;
    if (memberOf(roster.membership, FIRST) || !memberOf(roster.membership, node)) return;
    this.#id = copyBytes(bootstrapId);
    commits.addPeer({ node: FIRST, incarnation: this.#id, startCount: NEVER_MET });
  }

  /** Undefined unless the peer belongs to another history. `hasClusterKey` is false for a peer that has not proven it. */
  conflictWith(hello: PeerHello, hasClusterKey: boolean): Conflict | undefined {
    const [own, other] = [this.id, hello.bootstrapId];
    if (own === undefined || other === undefined || equalBytes(own, other)) return undefined;
    const { roster, identity, homeState } = this.#context;
    const [name, peer] = [roster.nameOf(identity.node), roster.nameOf(hello.node)];
    const { epoch, nextNodeId } = roster.membership;
    // An older cluster has grown, and has worked with this member on another disk.
    const isOutgrown = epoch === BOOTSTRAPPED_EPOCH && hello.node >= nextNodeId && hello.witnessPromised > 0;
    // The peer is unknown. But until the members or principals change, only legitimate holders have the cluster key.
    const isTrusted =
      this.#context.keyring === undefined ||
      (hasClusterKey && homeState.machine.principals.revision === BOOTSTRAPPED_ACCESS_REVISION);
    if (isTrusted && isOutgrown && hasOrigin(own, "init") && createdMsOf(own) > createdMsOf(other))
      return {
        kind: "amnesia",
        message:
          `${name} has bootstrapped a second cluster from an outdated file, and ${peer} belongs to the original one: ` +
          `run kvadm member replace ${name} NEW HOST:PORT there; kvadm recover can save what was written here`,
      };
    const message = `${name} and ${peer} belong to different clusters that were bootstrapped from the same files: stop the one that lacks your data`;
    return { kind: "refused", code: "foreign", message };
  }

  #storedId(): Uint8Array | undefined {
    const { identity, roster, storage } = this.#context;
    if (roster.membership.epoch < BOOTSTRAPPED_EPOCH) return undefined;
    if (identity.node === FIRST) return identity.incarnation;
    const first = memberOf(identity.joined ?? identity.genesis, FIRST);
    if (first !== undefined && first.incarnation.length > 0) return first.incarnation;
    const record = storage.peers.find(({ node }) => node === FIRST);
    // A node that joined after the first member left may have connected to a recreated one.
    return first !== undefined || record?.startCount === NEVER_MET ? record?.incarnation : undefined;
  }
}

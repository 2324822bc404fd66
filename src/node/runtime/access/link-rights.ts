import { equalBytes } from "../../../core/base/bytes.ts";
import type { Failure } from "../../../core/base/errors.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import {
  idOfSender,
  type Rights,
  rightsOf,
  senderName,
  trustedRights,
} from "../../../core/kv/access/rights.ts";
import type { LinkId, TransportService } from "../../../core/transport/service.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { forbiddenRequest } from "../../../core/wire/request-rights.ts";
import type { KnownPrincipals } from "./known-principals.ts";
import type { NodeKeyring } from "./node-keyring.ts";

/** The link of a request that this node makes itself. It has all rights, and its answer goes only to `onAnswer`. */
export const OWN_LINK = -1 as LinkId;

/** The links of front processes count down from there. They are no links of the transport. */
export function isFrontLink(link: LinkId): boolean {
  return link < OWN_LINK;
}

interface Peers {
  provenMemberOf(link: LinkId): NodeId | undefined;
}

/** The rights of each link, as of the last applied slot. Undefined rights are all rights. */
export class LinkRights {
  readonly #transport: Pick<TransportService, "remoteOf">;
  readonly #peers: Peers;
  readonly #principals: Pick<KnownPrincipals, "get" | "keysOf" | "epoch">;
  /** Undefined when links are plain: then everyone may do everything. */
  readonly #keyring: Pick<NodeKeyring, "pairs" | "localPrincipal" | "rootKeys"> | undefined;

  constructor(
    transport: Pick<TransportService, "remoteOf">,
    peers: Peers,
    principals: Pick<KnownPrincipals, "get" | "keysOf" | "epoch">,
    keyring: Pick<NodeKeyring, "pairs" | "localPrincipal" | "rootKeys"> | undefined,
  ) {
    this.#transport = transport;
    this.#peers = peers;
    this.#principals = principals;
    this.#keyring = keyring;
  }

  /** See `KnownPrincipals.epoch`. */
  get epoch(): number {
    return this.#principals.epoch;
  }

  /** The rights of the principal or member at the other end. */
  of(link: LinkId): Rights | undefined {
    if (this.#keyring === undefined || link === OWN_LINK || isFrontLink(link)) return undefined;
    const remote = this.#transport.remoteOf(link);
    if (remote?.kind === "principal") {
      // Other parts of this process may do everything, because they check the rights of their own callers.
      if (remote.id === this.#keyring.localPrincipal?.id) return undefined;
      if (this.#keyring.rootKeys(remote.id)?.some((key) => equalBytes(key, remote.secret)))
        return trustedRights(remote.id);
      // The link may be older than a rotation of the secret.
      const isKnown = this.#principals.keysOf(remote.id)?.some((key) => equalBytes(key, remote.secret));
      return isKnown ? this.#current(remote.id) : rightsOf(remote.id);
    }
    // Whoever holds this node's own key can act as a member anyway. This is the way back when all admins' keys are lost.
    const own = this.#keyring.pairs[0]?.publicKey;
    if (remote?.kind === "node" && own !== undefined && equalBytes(own, remote.key)) return undefined;
    return this.isMember(link) ? undefined : rightsOf("");
  }

  /** The rights of the `senderName` for which a member forwards a request. An earlier principal with its id has none. */
  named(name: string): Rights {
    const id = idOfSender(name);
    const rights = this.#current(id);
    if (senderName(rights) === name) return rights;
    return senderName(trustedRights(id)) === name ? trustedRights(id) : rightsOf(id);
  }

  /** The rights of the caller for whom the front asks. Undefined on other links, and for the front's own requests. */
  ofCaller(link: LinkId, request: Request): Rights | undefined {
    if (this.#keyring === undefined || !isFrontLink(link)) return undefined;
    const name = request.kind === "mutate" ? request.principal : request.reader;
    return name === undefined ? undefined : this.named(name);
  }

  #current(id: string): Rights {
    return rightsOf(id, this.#principals.get(id));
  }

  /**
   * The `senderName` of a write; undefined: none. Only a link with all rights, which is a member's or the
   * front's, may name one.
   */
  senderOf(link: Rights | undefined, named: string | undefined): string | undefined {
    if (link !== undefined) return senderName(link);
    return this.#keyring === undefined ? undefined : named;
  }

  /** Whether a member is at the other end, which may speak for others. */
  isMember(link: LinkId): boolean {
    return this.#peers.provenMemberOf(link) !== undefined;
  }

  /** Why this may not be asked over the link, as of now; undefined when it may. */
  refusal(link: LinkId, request: Request): Failure | undefined {
    const rights = this.of(link) ?? this.ofCaller(link, request);
    return rights && forbiddenRequest(rights, request);
  }
}

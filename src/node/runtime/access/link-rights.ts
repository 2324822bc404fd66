import { EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import {
  idOfSender,
  isTrusted,
  type Rights,
  rightsOf,
  senderName,
  trustedRights,
} from "../../../core/kv/access/rights.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import { rootIdOf } from "../../../core/transport/handshake/member-root.ts";
import { readU48 } from "../../../core/transport/packets/octets.ts";
import type { LinkId, TransportService } from "../../../core/transport/service.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { forbiddenRequest } from "../../../core/wire/request-rights.ts";
import type { Roster } from "../base/roster.ts";
import type { KnownPrincipal, KnownPrincipals } from "../keys/known-principals.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";

/** The link for internal requests. It has full access, and replies go only to `onAnswer`. */
export const OWN_LINK = -1 as LinkId;

/** Gateway link ids count down from this value. They are not transport links. */
export function isGatewayLink(link: LinkId): boolean {
  return link < OWN_LINK;
}

/** The fingerprint of a name that belongs to neither a principal nor a member's root. */
const NO_CREDENTIALS = 1;

export const OUTDATED = failure(
  "unavailable",
  "not_applied",
  "the principal's key or role has just changed; try again, or try another node",
);

interface Context {
  readonly transport: Pick<TransportService, "remoteOf">;
  readonly roster: Pick<Roster, "members" | "membership">;
  readonly crypto: Pick<Crypto, "sha256">;
}

interface Peers {
  provenMemberOf(link: LinkId): NodeId | undefined;
}

/** The permissions of each link, as of the last applied slot. Undefined means full access. */
export class LinkRights {
  readonly #context: Context;
  readonly #fingerprints = new WeakMap<KnownPrincipal | Member, number>();
  readonly #peers: Peers;
  readonly #principals: Pick<KnownPrincipals, "get" | "keysOf" | "epoch">;
  /** Undefined when links are unencrypted, in which case everyone has full access. */
  readonly #keyring: Pick<NodeKeyring, "pairs" | "localPrincipal" | "rootKeys" | "memberKeys"> | undefined;

  constructor(
    context: Context,
    peers: Peers,
    principals: Pick<KnownPrincipals, "get" | "keysOf" | "epoch">,
    keyring: Pick<NodeKeyring, "pairs" | "localPrincipal" | "rootKeys" | "memberKeys"> | undefined,
  ) {
    this.#context = context;
    this.#peers = peers;
    this.#principals = principals;
    this.#keyring = keyring;
  }

  /** Incremented whenever a principal or a member's root may have lost a permission. */
  get epoch(): number {
    return this.#principals.epoch + this.#context.roster.membership.epoch;
  }

  /** The permissions of the principal or member at the other end. */
  of(link: LinkId): Rights | undefined {
    if (this.#keyring === undefined || link === OWN_LINK || isGatewayLink(link)) return undefined;
    const remote = this.#context.transport.remoteOf(link);
    if (remote?.kind === "principal") {
      // In-process components have full access, because they authorize their own callers.
      if (remote.id === this.#keyring.localPrincipal?.id) return undefined;
      if (this.#keyring.rootKeys(remote.id)?.some((key) => equalBytes(key, remote.secret)))
        return trustedRights(remote.id);
      // The link may predate a secret rotation.
      const isKnown = this.#principals.keysOf(remote.id)?.some((key) => equalBytes(key, remote.secret));
      return isKnown ? this.#current(remote.id) : rightsOf(remote.id);
    }
    // Anyone with this node's key can already act as a member. This restores access when all admins' keys are lost.
    const own = this.#keyring.pairs[0]?.publicKey;
    if (remote?.kind === "node" && own !== undefined && equalBytes(own, remote.key)) return undefined;
    return this.isMember(link) ? undefined : rightsOf("");
  }

  /** The permissions of the `senderName` for which a member forwards a request. An earlier principal with its id has none. */
  named(name: string): Rights {
    const id = idOfSender(name);
    const rights = this.#current(id);
    if (senderName(rights) === name) return rights;
    return senderName(trustedRights(id)) === name ? trustedRights(id) : rightsOf(id);
  }

  /** The permissions of the gateway's caller. Undefined on other links, and for the gateway's own requests. */
  ofCaller(link: LinkId, request: Request): Rights | undefined {
    if (this.#keyring === undefined || !isGatewayLink(link)) return undefined;
    const name = senderIn(request);
    return name === undefined ? undefined : this.named(name);
  }

  ofRequest(link: LinkId, request: Request): Rights | undefined {
    return this.of(link) ?? this.ofCaller(link, request);
  }

  /** A fingerprint that matches on two nodes if they have the same secrets and role for this principal. */
  fingerprintOf(rights: Rights): number {
    const { roster, crypto } = this.#context;
    const holder = isTrusted(rights)
      ? roster.members.find(({ name }) => rootIdOf(name) === rights.id)
      : rights.role && this.#principals.get(rights.id);
    if (holder === undefined) return NO_CREDENTIALS;
    const known = this.#fingerprints.get(holder);
    if (known !== undefined) return known;
    const facts =
      "verifier" in holder
        ? [holder.verifier.toHex(), holder.passwordHash, holder.role, holder.prefix.toHex()]
        : [holder.id, (holder.key ?? this.#keyring?.memberKeys?.get(holder.id) ?? EMPTY_BYTES).toHex()];
    const fingerprint = NO_CREDENTIALS + 1 + readU48(crypto.sha256(textBytes(facts.join())), 0);
    this.#fingerprints.set(holder, fingerprint);
    return fingerprint;
  }

  #current(id: string): Rights {
    return rightsOf(id, this.#principals.get(id));
  }

  /** A write's `senderName`, if any. Only full-access links (members and the gateway) may specify one. */
  senderOf(link: Rights | undefined, named: string | undefined): string | undefined {
    if (link !== undefined) return senderName(link);
    return this.#keyring === undefined ? undefined : named;
  }

  /** Whether the peer is a member, and may therefore act on behalf of others. */
  isMember(link: LinkId): boolean {
    return this.#peers.provenMemberOf(link) !== undefined;
  }

  /** Why the request is currently not allowed on this link, or undefined if it is. */
  refusal(link: LinkId, request: Request): Failure | undefined {
    return this.refusalWith(this.ofRequest(link, request), request);
  }

  /**
   * Like `refusal`, for permissions that were just looked up. A member has full access, but may have checked an outdated principal.
   */
  refusalWith(rights: Rights | undefined, request: Request): Failure | undefined {
    if (rights !== undefined) return forbiddenRequest(rights, request);
    const { fingerprint } = request;
    if (fingerprint === undefined) return undefined;
    return fingerprint === this.fingerprintOf(this.named(senderIn(request) ?? "")) ? undefined : OUTDATED;
  }
}

/** The `senderName` of the principal on whose behalf a gateway or member sends the request. */
export function senderIn(request: Request): string | undefined {
  return request.kind === "mutate" ? request.principal : request.reader;
}

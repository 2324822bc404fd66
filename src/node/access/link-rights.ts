import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { Failure } from "../../base/errors.ts";
import type { Rights } from "../../kv/access/rights.ts";
import type { Keyring } from "../../transport/handshake/keyring.ts";
import type { LinkId, TransportService } from "../../transport/service.ts";
import type { Request } from "../../wire/request-messages.ts";
import { forbiddenRequest } from "../../wire/request-rights.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import { OWN_LINK } from "../replies.ts";
import type { KnownPrincipals } from "./known-principals.ts";
import type { LocalPrincipal } from "./node-keys.ts";

export interface LinkRightsDeps {
  /** Whether links prove who is at their other end; where they do not, everyone may do everything. */
  readonly isEncrypted: boolean;
  readonly transport: Pick<TransportService, "remoteOf">;
  readonly peers: Pick<PeerLinks, "provenMemberOf">;
  readonly principals: Pick<KnownPrincipals, "get" | "keysOf">;
  readonly keyring?: Pick<Keyring, "pairs"> | undefined;
  /** Other parts of this process may do everything: they check the rights of those they work for. */
  readonly localPrincipal?: Pick<LocalPrincipal, "id"> | undefined;
}

/** The rights of each link, as of the last applied slot. Undefined rights are all rights. */
export class LinkRights {
  readonly #deps: LinkRightsDeps;

  constructor(deps: LinkRightsDeps) {
    this.#deps = deps;
  }

  /** The rights of the principal or member at the other end. */
  of(link: LinkId): Rights | undefined {
    const { isEncrypted, transport, principals, localPrincipal } = this.#deps;
    if (!isEncrypted || link === OWN_LINK) return undefined;
    const remote = transport.remoteOf(link);
    if (remote?.kind === "principal") {
      if (remote.id === localPrincipal?.id) return undefined;
      // The link may be older than a rotation of the secret.
      const isKnown = principals.keysOf(remote.id)?.some((key) => equalBytes(key, remote.secret));
      return isKnown ? this.named(remote.id) : { id: remote.id, role: undefined, prefix: EMPTY_BYTES };
    }
    // Whoever holds this node's own key can act as a member anyway. This is the way back when all admins' keys are lost.
    const own = this.#deps.keyring?.pairs[0]?.publicKey;
    if (remote?.kind === "node" && own !== undefined && equalBytes(own, remote.key)) return undefined;
    return this.isMember(link) ? undefined : { id: "", role: undefined, prefix: EMPTY_BYTES };
  }

  /** The rights of a principal for which a member forwards a request. */
  named(id: string): Rights {
    const principal = this.#deps.principals.get(id);
    return { id, role: principal?.role, prefix: principal?.prefix ?? EMPTY_BYTES };
  }

  /**
   * The principal to whom a write belongs; undefined: none. Only a link with all rights, which is a member's or the
   * gateway's, may name one.
   */
  senderOf(link: Rights | undefined, named: string | undefined): string | undefined {
    return link?.id ?? (this.#deps.isEncrypted ? named : undefined);
  }

  /** Whether a member is at the other end, which may speak for others. */
  isMember(link: LinkId): boolean {
    return this.#deps.peers.provenMemberOf(link) !== undefined;
  }

  /** Why this may not be asked over the link, as of now; undefined when it may. */
  refusal(link: LinkId, request: Request): Failure | undefined {
    const rights = this.of(link);
    return rights && forbiddenRequest(rights, request);
  }
}

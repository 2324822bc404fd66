import type { Address } from "../../../core/base/seams.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { Roster } from "../base/roster.ts";
import { type LinkRights, OWN_LINK } from "./link-rights.ts";

const ADDRESS = /^[\w.:%-]+$/;

interface Surroundings {
  readonly rights: Pick<LinkRights, "of" | "isMember">;
  readonly roster: Pick<Roster, "members">;
  /** Undefined when links are unencrypted. */
  readonly keyring: object | undefined;
  readonly isSameHost: (address: Address) => boolean;
}

/** The source address of a request, as far as this node can verify it. */
export class LinkSources {
  readonly #node: Surroundings;
  readonly #addresses = new Map<LinkId, Address>();

  constructor(node: Surroundings) {
    this.#node = node;
  }

  /** The number of established links. */
  get count(): number {
    return this.#addresses.size;
  }

  onUp(link: LinkId, from: Address): void {
    this.#addresses.set(link, from);
  }

  onDown(link: LinkId): void {
    this.#addresses.delete(link);
  }

  isUp(link: LinkId): boolean {
    return this.#addresses.has(link);
  }

  /**
   * The client's IP address, or undefined for an internal request. `named` is the address in the request. Only a member
   * or a gateway may specify one, and no client whose packets a gateway relays.
   */
  of(link: LinkId, named?: string): string | undefined {
    if (link === OWN_LINK || this.#node.rights.isMember(link)) return named;
    const address = this.#addresses.get(link);
    if (address === undefined) return "unknown";
    const isNamed = named !== undefined && ADDRESS.test(named) && this.#isProxy(link, address);
    const host = address.client ?? (isNamed ? named : address.host);
    // A dual-stack socket reports IPv4 addresses in this form.
    return host.startsWith("::ffff:") ? host.slice("::ffff:".length) : host;
  }

  /** The peer's name as it appears in the audit trail. */
  senderAt(link: LinkId): { readonly who: string; readonly source: string } {
    return { who: this.#node.rights.of(link)?.id ?? "", source: this.of(link) ?? "unknown" };
  }

  /** A gateway has full access. On unencrypted links everyone does, so it must also run on a member's machine. */
  #isProxy(link: LinkId, address: Address): boolean {
    const { rights, roster, keyring, isSameHost } = this.#node;
    if (keyring !== undefined) return rights.of(link) === undefined;
    return isSameHost(address) || roster.members.some((member) => member.address.host === address.host);
  }
}

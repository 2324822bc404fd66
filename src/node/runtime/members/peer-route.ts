import type { Address } from "../../../core/base/seams.ts";
import { isIpAddress } from "../../../core/base/text/endpoint-text.ts";
import type { HostNames } from "../../../core/transport/host-names.ts";
import type { PeerLocation } from "../../../core/wire/members/announcement-codec.ts";

/** Members on different networks can see one process at different addresses. */
const LEARNED_MAX = 3;
/** A name may resolve to a new address every time, and the learned ones must still get their turn. */
const TRIED_MAX = 8;

/**
 * Chooses where to dial one member. DNS caches outlast a restart, so the addresses at which the member's latest process
 * was seen take turns with those of its host name. They are only candidates: the handshake still checks the member's key.
 */
export class PeerRoute {
  readonly #names: HostNames;
  #learned: readonly string[] = [];
  #startCount = 0;
  readonly #tried = new Set<string>();
  /** The latest attempt: the member's configured address, and the IP address that was dialed. */
  #last: { readonly address: Address; readonly ip: string } | undefined;
  #hasNews = false;

  constructor(names: HostNames) {
    this.#names = names;
  }

  /** Whether another address was learned since the latest attempt began. */
  get hasNews(): boolean {
    return this.#hasNews;
  }

  /** This node's own link overrides what others have reported. */
  onLinked({ ip, startCount }: PeerLocation): void {
    this.#learned = [ip];
    this.#startCount = startCount;
    this.#tried.clear();
    this.#hasNews = false;
  }

  /** Reports can be reordered, or describe a link to a dead process, so the highest start count wins. */
  onReported({ ip, startCount }: PeerLocation): void {
    const kept = startCount === this.#startCount ? this.#learned : [];
    if (startCount < this.#startCount || kept.includes(ip) || !isIpAddress(ip)) return;
    this.#learned = [...kept, ip].slice(-LEARNED_MAX);
    this.#startCount = startCount;
    this.#tried.delete(ip);
    this.#hasNews ||= ip !== this.#last?.ip;
  }

  /** Where to dial the member whose configured address is `address`. Undefined if no IP address is known. */
  next(address: Address): Address | undefined {
    const hasMoved = this.#last !== undefined && this.#last.address.host !== address.host;
    if (hasMoved || isIpAddress(address.host)) this.#learned = [];
    this.#hasNews = false;
    const candidates = this.#learned.concat(this.#names.at(address)?.host ?? []);
    if (this.#tried.size >= TRIED_MAX || candidates.every((ip) => this.#tried.has(ip))) this.#tried.clear();
    const ip = candidates.find((one) => !this.#tried.has(one));
    this.#last = ip === undefined ? undefined : { address, ip };
    if (ip === undefined) return undefined;
    this.#tried.add(ip);
    return { host: ip, port: address.port };
  }

  /** Call when an attempt has failed. Resolves the host name again. */
  onFailed(): void {
    if (this.#last !== undefined) this.#names.invalidate(this.#last.address);
  }
}

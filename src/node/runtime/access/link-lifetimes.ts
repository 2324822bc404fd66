import { equalBytes } from "../../../core/base/bytes.ts";
import type { Keyring, Remote } from "../../../core/transport/handshake/keyring.ts";
import type { LinkId, TransportService } from "../../../core/transport/service.ts";
import type { PeerLinks } from "../members/peer-links.ts";

/** The maximum age of an encrypted link. Its keys derive from one handshake, so stolen keys are usable until then. */
const AGE_MS_MAX = 24 * 3_600_000;
/** Members start renewing a link when this fraction of its lifetime remains, leaving time to retry. */
const RENEWAL_SHARE = 0.1;
/** A link outlives its key by this long, so that a member can open a new link and a principal can receive its errors. */
const LINGER_MS = 2_000;
const SWEEP_MS = 200;
/** Prevents clients that connected together from all reconnecting at once. */
const AGED_PER_SWEEP_MAX = 16;

interface Lifetime {
  readonly agedMs: number;
  /** When the link's key was found to be no longer valid. */
  droppedMs: number | undefined;
}

type Transport = Pick<TransportService, "remoteOf" | "close">;
type Peers = Pick<PeerLinks, "provenMemberOf" | "renew">;

/** Closes an encrypted link when its key becomes invalid or it reaches the maximum age. */
export class LinkLifetimes {
  readonly #keyring: Keyring;
  readonly #transport: Transport;
  readonly #peers: Peers;
  readonly #ageMsMax: number;
  readonly #lifetimes = new Map<LinkId, Lifetime>();
  #sweptMs = Number.NEGATIVE_INFINITY;

  constructor(keyring: Keyring, transport: Transport, peers: Peers, ageMsMax = AGE_MS_MAX) {
    this.#ageMsMax = ageMsMax;
    this.#keyring = keyring;
    this.#transport = transport;
    this.#peers = peers;
  }

  onUp(link: LinkId, nowMs: number): void {
    this.#lifetimes.set(link, { agedMs: nowMs + this.#ageMsMax, droppedMs: undefined });
  }

  tick(nowMs: number): void {
    if (nowMs - this.#sweptMs < SWEEP_MS) return;
    this.#sweptMs = nowMs;
    let aged = 0;
    for (const [link, lifetime] of this.#lifetimes) {
      const remote = this.#transport.remoteOf(link);
      if (remote === undefined) this.#lifetimes.delete(link);
      else if (!this.#isValid(remote)) {
        lifetime.droppedMs ??= nowMs;
        const isStranger = remote.kind === "node" && this.#peers.provenMemberOf(link) === undefined;
        if (isStranger || nowMs >= lifetime.droppedMs + LINGER_MS) this.#transport.close(link);
        else this.#peers.renew(link, nowMs);
      } else if (nowMs >= lifetime.agedMs) {
        if (aged++ < AGED_PER_SWEEP_MAX) this.#transport.close(link);
      } else if (nowMs >= lifetime.agedMs - RENEWAL_SHARE * this.#ageMsMax) this.#peers.renew(link, nowMs);
    }
  }

  #isValid(remote: Remote): boolean {
    if (remote.kind === "node")
      return this.#keyring.clusterKeys.some((key) => equalBytes(key, remote.clusterKey));
    // A node that has lost its state cannot check this, and refuses requests in the meantime.
    if (remote.kind === "principal")
      return this.#keyring.principalKeys(remote.id)?.some((key) => equalBytes(key, remote.secret)) ?? true;
    return false;
  }
}

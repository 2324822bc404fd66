import type { Address, Crypto, Random } from "../../base/seams.ts";
import { isSameSecret } from "./keyring.ts";

export const COOKIE_BYTES = 16;
/** The packet number of a cookie sent by a node with a handshake backlog. Other cookies use 0. */
export const OVERLOAD_COOKIE = 1;
/** A cookie is valid for between one and two times this duration. */
const SECRET_MS = 60_000;
const SECRET_BYTES = 32;

/**
 * A cookie validates a hello's source address. It is an HMAC of the address and connection ID, keyed with a per-process
 * secret, so the responder stays stateless.
 */
export class Cookies {
  readonly #crypto: Crypto;
  readonly #random: Random;
  /** The current secret comes first. */
  #secrets: readonly Uint8Array[] = [];
  #drawnMs = Number.NEGATIVE_INFINITY;

  constructor(crypto: Crypto, random: Random) {
    this.#crypto = crypto;
    this.#random = random;
  }

  /** The cookie for a hello with this address and connection id. */
  make(from: Address, connection: number, nowMs: number): Uint8Array {
    this.#renew(nowMs);
    return this.#cookie(this.#secrets[0] as Uint8Array, from, connection);
  }

  isGood(cookie: Uint8Array, from: Address, connection: number, nowMs: number): boolean {
    this.#renew(nowMs);
    return this.#secrets.some((secret) => isSameSecret(this.#cookie(secret, from, connection), cookie));
  }

  #cookie(secret: Uint8Array, from: Address, connection: number): Uint8Array {
    const text = new TextEncoder().encode(`${from.host} ${from.port} ${connection}`);
    return this.#crypto.hmac(secret, text).subarray(0, COOKIE_BYTES);
  }

  #renew(nowMs: number): void {
    if (nowMs - this.#drawnMs < SECRET_MS) return;
    const isRecent = nowMs - this.#drawnMs < 2 * SECRET_MS;
    this.#secrets = [this.#random.bytes(SECRET_BYTES), ...(isRecent ? this.#secrets.slice(0, 1) : [])];
    this.#drawnMs = nowMs;
  }
}

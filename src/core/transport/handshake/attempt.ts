import type { Address } from "../../base/seams.ts";
import type { LinkId } from "../service.ts";
import { HANDSHAKE_TIMEOUT_MS, HELLO_REPEAT_MS } from "./handshake.ts";

/** Bounds the extra hellos that forged cookies can cause. */
const RENEWALS_MAX = 2;
/** An overloaded responder's handshakes take longer, and fast retries would delay them further. */
const OVERLOADED = { repeatMs: 500, timeoutMs: 2 * HANDSHAKE_TIMEOUT_MS };
/** Time without a response before a diagnostic probe is sent. */
const SUSPECT_MS = 300;
/** An overloaded process may read its socket only once per second. A time limit alone would never let it connect. */
const TICKS_MIN = 6;

/** Retransmission and timeout state for an outgoing handshake. `Opening` parses the response. */
export class Attempt<Opening extends { readonly hello: Uint8Array }> {
  readonly id: LinkId;
  readonly connection: number;
  readonly to: Address;
  readonly opening: Opening;
  #isProbed = false;
  #isOverloaded = false;
  readonly #startedMs: number;
  #dueMs: number;
  #repeatMs = HELLO_REPEAT_MS;
  #sentMs = 0;
  #sentCount = 0;
  #renewals = 0;
  #ticks = 0;

  constructor(ids: { id: LinkId; connection: number }, to: Address, opening: Opening, nowMs: number) {
    this.id = ids.id;
    this.connection = ids.connection;
    this.to = to;
    this.opening = opening;
    this.#startedMs = nowMs;
    this.#dueMs = nowMs;
  }

  /** Returns the hello if it is due. */
  due(nowMs: number): Uint8Array | undefined {
    if (nowMs < this.#dueMs) return undefined;
    this.#dueMs = nowMs + this.#repeatMs;
    this.#repeatMs *= 2;
    this.#sentMs = nowMs;
    this.#sentCount++;
    return this.opening.hello;
  }

  /** Call when the hello has received a cookie. The next flush sends it again, at most RENEWALS_MAX times. */
  renew(): void {
    if (this.#renewals++ < RENEWALS_MAX) this.#dueMs = Number.NEGATIVE_INFINITY;
  }

  /** Call when the responder reports overload. */
  slowDown(): void {
    this.#isOverloaded = true;
    this.#repeatMs = Math.max(this.#repeatMs, OVERLOADED.repeatMs);
  }

  /** When the next tick is due. */
  get tickDueMs(): number {
    return Math.min(this.#dueMs, this.#startedMs + (this.#isProbed ? this.#timeoutMs() : SUSPECT_MS));
  }

  get hasCookie(): boolean {
    return this.#renewals > 0;
  }

  /** Returns true once, when the reply becomes overdue. */
  takeEcho(nowMs: number): boolean {
    if (this.#isProbed || nowMs - this.#startedMs < SUSPECT_MS) return false;
    this.#isProbed = true;
    return true;
  }

  /** Call once per tick. */
  isExpired(nowMs: number): boolean {
    return ++this.#ticks >= TICKS_MIN && nowMs - this.#startedMs >= this.#timeoutMs();
  }

  /** Undefined if the hello was retransmitted, because the response is ambiguous (Karn's rule). */
  roundTripMs(nowMs: number): number | undefined {
    return this.#sentCount === 1 ? nowMs - this.#sentMs : undefined;
  }

  #timeoutMs(): number {
    return this.#isOverloaded ? OVERLOADED.timeoutMs : HANDSHAKE_TIMEOUT_MS;
  }
}

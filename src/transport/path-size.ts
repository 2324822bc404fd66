/**
 * The sizes to probe: IPv6's minimum MTU, tunnels, Ethernet and jumbo frames, less the IPv6 and UDP headers.
 * Source: RFC 8899.
 */
const SIZES = [1232, 1400, 1452, 8952];
/**
 * Several probes guard against random loss. They leave together: after a router has reported the first as too
 * long, the kernel would fragment later ones, and they would arrive.
 */
const PROBES_PER_SIZE = 3;
/** A search starts after this many well-filled packets have arrived. */
const FULL_MIN = 32;
const SEARCH_AGAIN_MS = 600_000;
/** Large packets lost for this many round trips in a row, and for LOST_MS_MAX, mean a black hole. */
const LOST_ROUNDS_MAX = 8;
const LOST_MS_MAX = 1000;

/** The part of a packet's record that counts here. */
export interface Sized {
  readonly bytes: number;
  readonly sentMs: number;
  /** Whether the packet is an MTU probe. */
  readonly triesPath: boolean;
}

/** Path MTU discovery for one link. Starts at a safe size, and probes upwards once traffic fills packets. */
export class PathSize {
  readonly #firstBytes: number;
  readonly #limitBytes: () => number;
  #bytes: number;
  #full = 0;
  #searchAtMs = Number.NEGATIVE_INFINITY;
  #limit = 0;
  /** Undefined while there is no search. */
  #trying: number | undefined;
  #unsent = 0;
  #probesLost = 0;
  #lostRounds = 0;
  #lostSinceMs = 0;
  #lostMs = Number.NEGATIVE_INFINITY;

  /** `limitBytes` is asked when a search begins: nothing larger is tried. */
  constructor(firstBytes: number, limitBytes: () => number) {
    this.#firstBytes = firstBytes;
    this.#limitBytes = limitBytes;
    this.#bytes = firstBytes;
  }

  /** The largest confirmed packet size. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether probing has raised the size. */
  get isFound(): boolean {
    return this.#bytes > this.#firstBytes;
  }

  /** The path has changed: packets above the first size vanish, others arrive. */
  get isBlackHole(): boolean {
    return this.#lostRounds >= LOST_ROUNDS_MAX && this.#lostMs - this.#lostSinceMs >= LOST_MS_MAX;
  }

  /** Takes the next probe to send and returns its size, if there is one. */
  takeProbe(): number | undefined {
    if (this.#unsent === 0) return undefined;
    this.#unsent--;
    return this.#trying;
  }

  /** Returns whether the size has grown. */
  onArrived({ bytes, triesPath }: Sized, nowMs: number): boolean {
    if (bytes > this.#firstBytes) this.#lostRounds = 0;
    if (triesPath) {
      if (bytes !== this.#trying) return false;
      this.#bytes = bytes;
      this.#tryNext();
      return true;
    }
    if (bytes * 2 < this.#bytes || this.#trying !== undefined || nowMs < this.#searchAtMs) return false;
    if (++this.#full < FULL_MIN) return false;
    this.#full = 0;
    this.#searchAtMs = nowMs + SEARCH_AGAIN_MS;
    this.#limit = this.#limitBytes();
    this.#tryNext();
    return false;
  }

  onLost({ bytes, sentMs, triesPath }: Sized, nowMs: number): void {
    if (triesPath) {
      if (bytes === this.#trying && ++this.#probesLost === PROBES_PER_SIZE) this.#trying = undefined;
    } else if (bytes > this.#firstBytes && sentMs > this.#lostMs) {
      this.#lostMs = nowMs;
      if (this.#lostRounds++ === 0) this.#lostSinceMs = nowMs;
    }
  }

  #tryNext(): void {
    this.#trying = SIZES.find((size) => size > this.#bytes && size <= this.#limit);
    this.#unsent = this.#trying === undefined ? 0 : PROBES_PER_SIZE;
    this.#probesLost = 0;
  }
}

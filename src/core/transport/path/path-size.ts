/**
 * The sizes to probe: IPv6's minimum MTU, tunnels, Ethernet and jumbo frames, less the IPv6 and UDP headers.
 * Source: RFC 8899.
 */
const SIZES = [1232, 1400, 1452, 8952];
/** Several probes guard against random loss. */
const PROBES_PER_SIZE = 3;
/**
 * A search starts after this many well-filled packets have arrived. It costs both sides about fifty packets and saves
 * one in six on Ethernet, so it is not worthwhile for quieter links.
 */
export const FULL_MIN = 256;
const SEARCH_AGAIN_MS = 600_000;
/** Large packets lost for this many round trips in a row, and for LOST_MS_MAX, mean a black hole. */
const LOST_ROUNDS_MAX = 8;
const LOST_MS_MAX = 1000;
/** After this many large packets, and at most once in CHECK_MS, a link checks that they were not fragmented. */
const CHECK_PACKETS = 64;
const CHECK_MS = 1000;

/** The fields of a sent packet that MTU discovery needs. */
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
  readonly #fragmented: () => number;
  /** The host's IP fragmentation counter when the current probes were sent, or at the last check. */
  #fragmentedBefore = 0;
  #checkedMs = 0;
  #largeSinceCheck = 0;
  #isFragmented = false;
  #bytes: number;
  #full = 0;
  #searchAtMs = Number.NEGATIVE_INFINITY;
  #limit = 0;
  /** Undefined unless a search is in progress. */
  #trying: number | undefined;
  #unsent = 0;
  #probesLost = 0;
  #lostRounds = 0;
  #lostSinceMs = 0;
  #lostMs = Number.NEGATIVE_INFINITY;

  /**
   * `limitBytes` caps the probe size of each search. `fragmented` counts the packets fragmented by this host. Node
   * cannot disable fragmentation, so a probe may arrive even though it exceeds the path MTU.
   */
  constructor(firstBytes: number, limitBytes: () => number, fragmented: () => number = () => 0) {
    this.#fragmented = fragmented;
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

  /** The path MTU has dropped: packets above the initial size are fragmented, or are lost while smaller ones arrive. */
  get isTooLarge(): boolean {
    if (this.#isFragmented) return true;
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
      // Another sender on this machine may have raised the count. The size then stays too small until the next search,
      // which only affects throughput.
      if (this.#takeFragmented(nowMs) > 0) {
        this.#trying = undefined;
        this.#unsent = 0;
        return false;
      }
      this.#bytes = bytes;
      this.#tryNext();
      return true;
    }
    if (bytes > this.#firstBytes && this.#trying === undefined) this.#checkFragments(nowMs);
    if (bytes * 2 < this.#bytes || this.#trying !== undefined || nowMs < this.#searchAtMs) return false;
    if (++this.#full < FULL_MIN) return false;
    this.#full = 0;
    this.#searchAtMs = nowMs + SEARCH_AGAIN_MS;
    this.#limit = this.#limitBytes();
    this.#takeFragmented(nowMs);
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

  #checkFragments(nowMs: number): void {
    const large = ++this.#largeSinceCheck;
    if (large < CHECK_PACKETS || nowMs - this.#checkedMs < CHECK_MS) return;
    if (this.#takeFragmented(nowMs) * 2 >= large) this.#isFragmented = true;
  }

  /** Number of packets fragmented since the last call. */
  #takeFragmented(nowMs: number): number {
    const before = this.#fragmentedBefore;
    this.#fragmentedBefore = this.#fragmented();
    this.#checkedMs = nowMs;
    this.#largeSinceCheck = 0;
    return this.#fragmentedBefore - before;
  }

  #tryNext(): void {
    this.#trying = SIZES.find((size) => size > this.#bytes && size <= this.#limit);
    this.#unsent = this.#trying === undefined ? 0 : PROBES_PER_SIZE;
    this.#probesLost = 0;
  }
}

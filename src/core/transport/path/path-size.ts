// Path MTU discovery for one link. The size only grows. Once `isTooLarge`, the link is replaced, and starts again.
//
// | state    | event                                              | next state                                |
// |----------|----------------------------------------------------|-------------------------------------------|
// | counting | `FULL_MIN` full packets arrive after `notBeforeMs` | probing the next size, if there is one    |
// | probing  | a probe arrives whole, which confirms its size     | probing the next size, or else counting   |
// | probing  | a probe arrives in fragments, or all are lost      | counting                                  |

import { BlackHole, Fragments } from "./path-faults.ts";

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

/** The fields of a sent packet that MTU discovery needs. */
export interface Sized {
  readonly bytes: number;
  readonly sentMs: number;
  /** Whether the packet is an MTU probe. */
  readonly triesPath: boolean;
}

interface Counting {
  readonly kind: "counting";
  /** The well-filled packets that have arrived. */
  full: number;
}

interface Probing {
  readonly kind: "probing";
  readonly bytes: number;
  readonly limitBytes: number;
  unsent: number;
  lost: number;
}

/** Starts at a safe size, and probes upwards once traffic fills packets. */
export class PathSize {
  readonly #firstBytes: number;
  readonly #limitBytes: () => number;
  readonly #fragments: Fragments;
  readonly #blackHole = new BlackHole();
  #bytes: number;
  #state: Counting | Probing = { kind: "counting", full: 0 };
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  /**
   * `limitBytes` caps the probe size of each search. `fragmented` counts the packets fragmented by this host. Node
   * cannot disable fragmentation, so a probe may arrive even though it exceeds the path MTU.
   */
  constructor(firstBytes: number, limitBytes: () => number, fragmented: () => number = () => 0) {
    this.#fragments = new Fragments(fragmented);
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
    return this.#fragments.areUsual || this.#blackHole.isDetected;
  }

  /** Takes the next probe to send and returns its size, if there is one. */
  takeProbe(): number | undefined {
    const state = this.#state;
    if (state.kind === "counting" || state.unsent === 0) return undefined;
    state.unsent--;
    return state.bytes;
  }

  /** Returns whether the size has grown. */
  onArrived({ bytes, triesPath }: Sized, nowMs: number): boolean {
    const state = this.#state;
    if (bytes > this.#firstBytes) this.#blackHole.onArrived();
    if (state.kind === "probing") return triesPath && bytes === state.bytes && this.#onProbe(state, nowMs);
    if (!triesPath) this.#count(state, bytes, nowMs);
    return false;
  }

  onLost({ bytes, sentMs, triesPath }: Sized, nowMs: number): void {
    const state = this.#state;
    if (!triesPath) {
      if (bytes > this.#firstBytes) this.#blackHole.onLost(sentMs, nowMs);
    } else if (state.kind === "probing" && bytes === state.bytes && ++state.lost === PROBES_PER_SIZE)
      this.#state = { kind: "counting", full: 0 };
  }

  #count(state: Counting, bytes: number, nowMs: number): void {
    if (bytes > this.#firstBytes) this.#fragments.onLargePacket(nowMs);
    if (bytes * 2 < this.#bytes || nowMs < this.#notBeforeMs || ++state.full < FULL_MIN) return;
    this.#notBeforeMs = nowMs + SEARCH_AGAIN_MS;
    const limitBytes = this.#limitBytes();
    this.#fragments.take(nowMs);
    this.#probeNext(limitBytes);
  }

  #onProbe({ bytes, limitBytes }: Probing, nowMs: number): boolean {
    // Another sender on this machine may have raised the count. The size then stays too small until the next search,
    // which only affects throughput.
    if (this.#fragments.take(nowMs) > 0) {
      this.#state = { kind: "counting", full: 0 };
      return false;
    }
    this.#bytes = bytes;
    this.#probeNext(limitBytes);
    return true;
  }

  #probeNext(limitBytes: number): void {
    const bytes = SIZES.find((size) => size > this.#bytes && size <= limitBytes);
    this.#state =
      bytes === undefined
        ? { kind: "counting", full: 0 }
        : { kind: "probing", bytes, limitBytes, unsent: PROBES_PER_SIZE, lost: 0 };
  }
}

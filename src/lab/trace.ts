import type { Crypto } from "../core/base/seams.ts";
import type { LinkId, TransportFactory } from "../core/transport/service.ts";
import { watchedTransport } from "./world/watched-transport.ts";

/** Bytes are buffered up to this size before hashing, because a checksum call costs more than a copy. */
const GATHERED_BYTES_MAX = 65_536;
/** The number of transcript lines printed on failure. */
const LINES_KEPT = 60;

/** A transcript event other than a protocol step. */
export interface TraceEvent {
  readonly atMs: number;
  /** A member, a client, or `lab`, `net`, `ops`. */
  readonly who: string;
  readonly kind: string;
  readonly detail: string;
}

/** A payload that a process sends or receives through its transport. */
export interface PayloadEvent extends Omit<TraceEvent, "detail"> {
  readonly kind: "sends" | "receives";
  readonly link: LinkId;
  readonly payload: Uint8Array;
}

export interface TraceObserver {
  readonly onEvent: (event: TraceEvent) => void;
  readonly onPayload?: (event: PayloadEvent) => void;
}

/** Records a run as a digest of all events, for comparing two runs of a seed, and as the last lines of a readable transcript. */
export class Trace {
  readonly #crypto: Pick<Crypto, "crc32">;
  readonly #nowMs: () => number;
  readonly #encoder = new TextEncoder();
  readonly #lines: string[] = [];
  readonly #counts = new Map<string, { count: number }>();
  readonly #observer: TraceObserver | undefined;
  readonly #gathered = new Uint8Array(GATHERED_BYTES_MAX);
  #gatheredBytes = 0;
  #digest = 0;

  constructor(crypto: Pick<Crypto, "crc32">, nowMs: () => number, observer?: TraceObserver) {
    this.#crypto = crypto;
    this.#nowMs = nowMs;
    this.#observer = observer;
  }

  /** A checksum of every event and every byte sent so far. */
  get digest(): number {
    this.#foldGathered();
    return this.#digest;
  }

  /** The last lines, oldest first. */
  get lines(): readonly string[] {
    return this.#lines.slice(-LINES_KEPT);
  }

  /** Event counts by kind. */
  get counts(): ReadonlyMap<string, number> {
    return new Map([...this.#counts].map(([kind, { count }]) => [kind, count]));
  }

  /** Records an event in the transcript. */
  add(who: string, kind: string, detail = ""): void {
    const atMs = this.#nowMs();
    this.#observer?.onEvent({ atMs, who, kind, detail });
    const line = `${atMs.toFixed(3).padStart(11)}  ${who.padEnd(4)} ${kind} ${detail}`;
    this.addBytes(this.#encoder.encode(line));
    this.count(kind);
    this.#lines.push(line);
    if (this.#lines.length > 4 * LINES_KEPT) this.#lines.splice(0, 3 * LINES_KEPT);
  }

  /** Reports the payloads on transports opened by `who` to the observer. The digest is unaffected. */
  observed(who: string, open: TransportFactory): TransportFactory {
    const onPayload = this.#observer?.onPayload;
    if (onPayload === undefined) return open;
    const report = (kind: PayloadEvent["kind"]) => (payload: Uint8Array, link: LinkId) =>
      onPayload({ atMs: this.#nowMs(), who, kind, link, payload });
    return watchedTransport(open, { onPayload: report("receives"), onSend: report("sends") });
  }

  /** Counts an event that is too frequent to log. */
  count(kind: string, times = 1): void {
    const counted = this.#counts.get(kind);
    if (counted === undefined) this.#counts.set(kind, { count: times });
    else counted.count += times;
  }

  /** Adds bytes to the digest without logging them. */
  addBytes(bytes: Uint8Array): void {
    if (this.#gatheredBytes + bytes.length > GATHERED_BYTES_MAX) this.#foldGathered();
    if (bytes.length > GATHERED_BYTES_MAX) {
      this.#digest = this.#crypto.crc32(bytes, this.#digest);
      return;
    }
    this.#gathered.set(bytes, this.#gatheredBytes);
    this.#gatheredBytes += bytes.length;
  }

  #foldGathered(): void {
    this.#digest = this.#crypto.crc32(this.#gathered.subarray(0, this.#gatheredBytes), this.#digest);
    this.#gatheredBytes = 0;
  }
}

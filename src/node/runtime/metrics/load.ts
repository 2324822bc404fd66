import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { KEY_BYTES_MAX, LOAD_ROWS_MAX } from "../../../core/base/limits.ts";
import {
  addTraffic,
  heavierFirst,
  type LoadQuestion,
  type LoadReport,
  NO_TRAFFIC,
  type Traffic,
} from "../../../core/base/load-report.ts";
import { declarationOf } from "../../../core/kv/command.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { decodeCommand } from "../../../core/wire/commands/command-codec.ts";
import type { Request } from "../../../core/wire/request-messages.ts";

/** A report covers the current window and the one before it. */
const WINDOW_MS = 5_000;
/** A full window holds at least half as many, so a row with a tenth of the requests is accurate to about 7 %. */
export const SAMPLES_MAX = 4_096;
/** Limits metric cardinality: this many principals get their own counters, and the rest share one. */
export const COUNTED_PRINCIPALS_MAX = 32;

/** The requests that count as load. */
export type DataRequest = Extract<Request, { kind: "mutate" | "get" | "range" | "history" | "watch" }>;

export function isDataRequest(request: Request): request is DataRequest {
  const { kind } = request;
  return kind === "mutate" || kind === "get" || kind === "range" || kind === "history" || kind === "watch";
}

/** Counts the requests and bytes of one principal. */
export class Meter {
  reads = 0;
  writes = 0;
  bytes = 0;

  addBytes(bytes: number): void {
    this.bytes += bytes;
  }
}

/** One request. Its bytes also count for its principal. */
class Sample extends Meter {
  readonly sender: string;
  readonly key: string;
  readonly #principal: Meter;

  constructor(sender: string, request: DataRequest, principal: Meter) {
    super();
    this.sender = sender;
    this.key = keyText(firstKeyOf(request).subarray(0, KEY_BYTES_MAX));
    this.#principal = principal;
    this[request.kind === "mutate" ? "writes" : "reads"] = 1;
  }

  override addBytes(bytes: number): void {
    this.bytes += bytes;
    this.#principal.bytes += bytes;
  }
}

interface Window {
  readonly index: number;
  samples: Sample[];
  /** The number of requests that each sample represents. */
  weight: number;
}

/**
 * Attributes this node's load using a uniform sample of recent requests. When the sample fills, a random half is
 * dropped and the sampling rate is halved. This keeps overhead low on a busy node and counts exact on a quiet one.
 * Source: Gibbons and Matias 1998, "New sampling-based summary statistics for improving approximate query answers".
 */
export class Load {
  readonly #startMs: number;
  readonly #principals = new Map<string, Meter>();
  readonly #others = new Meter();
  #previous: Window = { index: -1, samples: [], weight: 1 };
  #present: Window = this.#previous;
  /** The number of requests to skip before the next sample. */
  #skipped = 0;
  /** Xorshift state. The node's random source is too expensive, and correctness does not depend on this one. */
  #noise = 0x2545f491;

  constructor(nowMs: number) {
    this.#startMs = nowMs;
  }

  /**
   * Counts a request, and returns the meter for its bytes. `principal` is empty if the sender needs none, and the sample
   * then names its `host`.
   */
  add(request: DataRequest, principal: string, host: string, nowMs: number): Meter {
    const meter = this.#principals.get(principal) ?? this.#newMeter(principal);
    if (request.kind === "mutate") meter.writes++;
    else meter.reads++;
    const window = this.#windowAt(nowMs);
    if (this.#skipped-- > 0) return meter;
    const sample = new Sample(principal || `(${host})`, request, meter);
    if (window.samples.push(sample) >= SAMPLES_MAX) {
      window.samples = window.samples.filter(() => this.#random() < 0.5);
      window.weight *= 2;
    }
    // Use random intervals, because a fixed one could correlate with a client's access pattern.
    this.#skipped = Math.floor(this.#random() * (2 * window.weight - 1));
    return sample;
  }

  /** Totals since startup, as `principal_reads_ID`, `principal_writes_ID` and `principal_bytes_ID`. */
  *counters(): Iterable<readonly [string, number]> {
    for (const [id, meter] of [...this.#principals, ["(others)", this.#others] as const]) {
      if (meter.reads + meter.writes === 0) continue;
      for (const what of ["reads", "writes", "bytes"] as const)
        yield [`principal_${what}_${id || "(none)"}`, meter[what]];
    }
  }

  report(question: LoadQuestion, nowMs: number): Omit<LoadReport, "node" | "members"> {
    const present = this.#windowAt(nowMs);
    const windows = [this.#previous, present].filter(({ index }) => index >= present.index - 1);
    const byName = new Map<string, Traffic>();
    for (const { samples, weight } of windows) {
      for (const sample of samples) {
        const name = nameOf(sample, question);
        byName.set(name, addTraffic(byName.get(name) ?? NO_TRAFFIC, sample, weight));
      }
    }
    const all = [...byName].sort(([, left], [, right]) => heavierFirst(question.sort)(left, right));
    const kept = all.slice(0, Math.min(question.limit, LOAD_ROWS_MAX));
    return {
      spanMs: Math.ceil(nowMs - this.#startMs - Math.max(0, present.index - 1) * WINDOW_MS),
      isEstimate: kept.length < all.length || windows.some(({ weight }) => weight > 1),
      total: all.reduce((sum, [, traffic]) => addTraffic(sum, traffic), NO_TRAFFIC),
      rows: kept.map(([name, traffic]) => ({ name: textBytes(name), ...traffic })),
    };
  }

  #newMeter(principal: string): Meter {
    if (this.#principals.size >= COUNTED_PRINCIPALS_MAX) return this.#others;
    const meter = new Meter();
    this.#principals.set(principal, meter);
    return meter;
  }

  #windowAt(nowMs: number): Window {
    const index = Math.floor((nowMs - this.#startMs) / WINDOW_MS);
    if (index <= this.#present.index) return this.#present;
    this.#previous = this.#present;
    this.#present = { index, samples: [], weight: 1 };
    this.#skipped = 0;
    return this.#present;
  }

  /** In [0, 1). */
  #random(): number {
    this.#noise ^= this.#noise << 13;
    this.#noise ^= this.#noise >>> 17;
    this.#noise ^= this.#noise << 5;
    return (this.#noise >>> 0) / 2 ** 32;
  }
}

/** A write is attributed to the first key it may modify. Empty for a request without keys. */
function firstKeyOf(request: DataRequest): Uint8Array {
  if (request.kind !== "mutate") return "key" in request ? request.key : request.start;
  const command = decodeCommand(request.command);
  if (typeof command === "string") return EMPTY_BYTES;
  const keys = declarationOf(command.operation).access(command.operation);
  if (typeof keys === "string") return EMPTY_BYTES;
  return (keys.find(({ access }) => access !== "read") ?? keys[0])?.start ?? EMPTY_BYTES;
}

function nameOf({ sender, key }: Sample, { by, depth }: LoadQuestion): string {
  if (by === "principal") return sender;
  return by === "key" ? key : prefixOf(key, depth);
}

/** The key up to its `depth`-th separator, or to its last one if it has fewer. A leading separator is ignored. */
function prefixOf(key: string, depth: number): string {
  let end = 0;
  for (let at = 1, left = depth; at < key.length && left > 0; at++) {
    if (key[at] !== "/" && key[at] !== ":") continue;
    end = at + 1;
    left--;
  }
  return key.slice(0, end);
}

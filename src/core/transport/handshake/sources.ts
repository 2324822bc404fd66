import { TokenBucket } from "./token-bucket.ts";

/** Beyond this many sources, the least recently seen is evicted. */
export const SOURCES_MAX = 4096;

/** A token bucket for each source, such as a host, in bounded memory. */
export class Sources {
  readonly #rate: { readonly perSecond: number; readonly burst: number };
  /** In LRU order. */
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(rate: { readonly perSecond: number; readonly burst: number }) {
    this.#rate = rate;
  }

  get size(): number {
    return this.#buckets.size;
  }

  /** Takes a token from the host's bucket; false when it is empty. Each `sender` on a host has its own. */
  take(host: string, nowMs: number, sender = ""): boolean {
    const source = `${sourceOf(host)} ${sender}`;
    const bucket = this.#buckets.get(source) ?? new TokenBucket(this.#rate, nowMs);
    this.#buckets.delete(source);
    this.#buckets.set(source, bucket);
    const oldest = this.#buckets.size > SOURCES_MAX ? this.#buckets.keys().next().value : undefined;
    if (oldest !== undefined) this.#buckets.delete(oldest);
    return bucket.take(nowMs);
  }
}

/** An IPv6 host usually owns a whole /64, so that prefix counts as one source. */
function sourceOf(host: string): string {
  if (!host.includes(":")) return host;
  const [head = "", tail] = host.split("::");
  const groups = head === "" ? [] : head.split(":");
  const last = tail === undefined || tail === "" ? [] : tail.split(":");
  while (groups.length + last.length < 8) groups.push("0");
  return [...groups, ...last].slice(0, 4).join(":");
}

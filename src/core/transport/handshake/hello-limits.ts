import { fingerprintOf, type SealedHello } from "./sealed-handshake.ts";
import { Sources } from "./sources.ts";
import { TokenBucket } from "./token-bucket.ts";

/** The global limit. A key exchange costs a few tenths of a millisecond. */
const TOTAL = { perSecond: 5000, burst: 2000 };
/** A thousand clients may start at once behind one address. */
export const PER_HOST = { perSecond: 1000, burst: 2000 };
/** The rate guaranteed on top of those limits, to members and to each principal on each host. */
export const GUARANTEED = { perSecond: 10, burst: 20 };
/** Limit on duplicates of one hello. A sender transmits at most eight, and each may be counted before and after it is queued. */
export const COPIES = { perSecond: 1, burst: 16 };

/** Rate limits for hellos with a valid proof and cookie. No sender can use up the guaranteed rate of another. */
export class HelloLimits {
  readonly #total = new TokenBucket(TOTAL, 0);
  readonly #perHost = new Sources(PER_HOST);
  readonly #guaranteed = new Sources(GUARANTEED);
  readonly #copies = new Sources(COPIES);

  /** Counts a copy; true if there are too many. Replaying a hello needs no key, so it must not use up the sender's rate limit. */
  isReplayed(hello: SealedHello, nowMs: number): boolean {
    return !this.#copies.take(fingerprintOf(hello), nowMs);
  }

  /** Counts a key exchange, or returns why the hello must be dropped. */
  refusal(hello: SealedHello, host: string, nowMs: number): string | undefined {
    if (this.isReplayed(hello, nowMs)) return "hello_replayed";
    if (this.#guaranteed.take(host, nowMs, hello.id)) return undefined;
    if (!this.#perHost.take(host, nowMs)) return "source_limited";
    return this.#total.take(nowMs) ? undefined : "hello_flood";
  }
}

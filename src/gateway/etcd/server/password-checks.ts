import { createHmac, randomBytes } from "node:crypto";
import type { Clock } from "../../../core/base/seams.ts";
import { EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";

/** Failed attempts allowed per address and user before throttling to one attempt per FAILURE_MS. */
const FAILURES_MAX = 10;
const FAILURE_MS = 6_000;
/** Limits on queued attempts, per address and in total. */
const WAITING_PER_SOURCE_MAX = 256;
const WAITING_MAX = 4_096;
/** Maximum entries per table. The oldest entry is evicted first. */
const REMEMBERED_MAX = 16_384;

export interface Attempt {
  /** The caller's IP address. */
  readonly source: string;
  readonly name: string;
  readonly password: string;
  /** Undefined if the user does not exist, or has no password. */
  readonly hash: string | undefined;
  readonly signal?: AbortSignal;
}

type Matches = (password: string, hash: string | undefined) => Promise<boolean>;

/**
 * Rate-limits password logins. Each address has one check in progress at a time, so a flood delays another address by
 * only one check. Failures count per address and user, so nobody can lock a user out from elsewhere.
 */
export class PasswordChecks {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #matches: Matches;
  readonly #queues = new Map<string, { last: Promise<unknown>; length: number }>();
  #waiting = 0;
  /** When the recorded failures expire, keyed by address and user. */
  readonly #forgivenMs = new Map<string, number>();
  /** Digests of verified passwords, keyed by hash. Clients log in often, and bcrypt is slow. */
  readonly #matched = new Map<string, string>();
  /** Digests of failed attempts. */
  readonly #wrong = new Map<string, true>();
  readonly #digestKey = randomBytes(32);

  constructor(clock: Pick<Clock, "nowMs">, matches: Matches) {
    this.#clock = clock;
    this.#matches = matches;
  }

  /** Verifies a password. Rejects with ResourceExhausted if the attempt is rate-limited. */
  async check(attempt: Attempt): Promise<boolean> {
    const queue = this.#queues.get(attempt.source) ?? { last: Promise.resolve(), length: 0 };
    if (queue.length >= WAITING_PER_SOURCE_MAX || this.#waiting >= WAITING_MAX)
      throw etcdError("tooManyRequests");
    const checked = queue.last.then(() => this.#checkNow(attempt));
    queue.last = Promise.allSettled([checked]);
    this.#queues.set(attempt.source, queue);
    queue.length++;
    this.#waiting++;
    return checked.finally(() => {
      this.#waiting--;
      if (--queue.length === 0) this.#queues.delete(attempt.source);
    });
  }

  async #checkNow({ source, name, password, hash, signal }: Attempt): Promise<boolean> {
    if (signal?.aborted) return false;
    const who = this.#digest(`${source} ${name}`);
    // Repeating a wrong password is not a new guess. A client with a stale one must not lock out others at its address.
    const guess = this.#digest(JSON.stringify([who, hash, password]));
    if (this.#wrong.has(guess)) return false;
    const nowMs = this.#clock.nowMs();
    const forgivenMs = Math.max(nowMs, this.#forgivenMs.get(who) ?? nowMs) + FAILURE_MS;
    const waitMs = forgivenMs - nowMs - FAILURES_MAX * FAILURE_MS;
    if (waitMs > 0) {
      const message = `kvd: too many failed login attempts for this user from ${source}; try again in ${Math.ceil(waitMs / 1000)} s`;
      throw new EtcdError("ResourceExhausted", message);
    }
    const digest = this.#digest(password);
    const isRight = this.#matched.get(hash ?? "") === digest || (await this.#matches(password, hash));
    if (isRight && hash !== undefined) remember(this.#matched, hash, digest);
    else {
      remember(this.#forgivenMs, who, forgivenMs);
      remember(this.#wrong, guess, true);
    }
    return isRight;
  }

  #digest(text: string): string {
    return createHmac("sha256", this.#digestKey).update(text, "utf16le").digest("base64");
  }
}

/** Sets an entry of a bounded cache, and evicts the oldest if it is full. */
export function remember<Value>(table: Map<string, Value>, key: string, value: Value): void {
  table.delete(key);
  const [oldest = key] = table.set(key, value).keys();
  if (table.size > REMEMBERED_MAX) table.delete(oldest);
}

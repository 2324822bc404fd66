import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { type KvdError, parseRequestId } from "../../../src/client/open.ts";

export const INCR = { op: "incr", argument: 1 } as const;
export const TIMEOUT_MS = 60_000;
export const REPEATABLE_MS = 10 * 60_000;

/** Sends one increment under its id, and returns the count that it gave. */
type Repeat = () => Promise<string>;
/** Begins an increment of this key. */
type Way = (key: string) => Promise<Repeat>;

/** Increments one key again and again. The n-th increment must answer n, whenever it is repeated. */
export class Counter {
  readonly key: string;
  readonly #way: Way;
  readonly #repeats: Repeat[] = [];
  readonly #faults: string[];
  /** The counts at the last two calls of `checkRecent`. */
  #checked: readonly [number, number] = [0, 0];

  constructor(key: string, way: Way, faults: string[]) {
    this.key = key;
    this.#way = way;
    this.#faults = faults;
  }

  get count(): number {
    return this.#repeats.length;
  }

  async run(pauseMs: number, stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.check(this.#repeats.push(await this.#way(this.key)));
      await sleep(pauseMs);
    }
  }

  async check(count: number): Promise<void> {
    const endMs = performance.now() + TIMEOUT_MS;
    let answer: string | undefined;
    while (answer === undefined)
      answer = await this.#repeats[count - 1]?.().catch(async (error: unknown) => {
        if ((error as Partial<KvdError>).failure?.retryable === false || performance.now() > endMs)
          return `${error}`;
        await sleep(100);
        return undefined;
      });
    if (answer !== `${count}`) this.#faults.push(`increment ${count} of ${this.key} answered ${answer}`);
  }

  /** Repeats the increments since the call before the last. Older ones may be too old to be repeated. */
  async checkRecent(): Promise<void> {
    const [from, last] = this.#checked;
    this.#checked = [last, this.count];
    await Promise.all(this.#repeats.slice(from).map((_, index) => this.check(from + index + 1)));
  }
}

/** The caller gives up on a call that is under way, and repeats it with the error's request id. */
export function byRequestId(client: Client): Way {
  return async (key) => {
    for (;;) {
      const aborting = new AbortController();
      const first = client.modify(key, INCR, { signal: aborting.signal });
      aborting.abort();
      const { requestId: text = "" } = (await first.catch((error: unknown) => error)) as KvdError;
      const requestId = parseRequestId(text);
      if (requestId !== undefined) return async () => countOf(await client.modify(key, INCR, { requestId }));
      // Nothing was sent, for lack of a link. This write waits for one.
      await client.put(`${key}-linked`, "").catch(() => undefined);
    }
  };
}

export function byIdentity(client: Client): Way {
  return async (key) => {
    const identity = { client: randomBytes(16), sequence: 1, repeatableMs: REPEATABLE_MS };
    return async () => countOf(await client.modify(key, INCR, { identity }));
  };
}

/** Each attempt goes to the next node. */
export function byIdempotencyKey(urls: readonly string[], token: string): Way {
  let attempts = 0;
  return async (key) => {
    const headers = { Authorization: `Bearer ${token}`, "Idempotency-Key": randomUUID() };
    return async () => {
      const url = `${urls[attempts++ % urls.length]}/kv/rmw?key=${key}&op=incr`;
      const response = await fetch(url, { method: "POST", headers });
      const text = await response.text();
      if (response.status >= 500) throw new Error(text);
      return response.ok ? (JSON.parse(text) as { new: string }).new : text;
    };
  };
}

export function countOf({ value }: Awaited<ReturnType<Client["modify"]>>): string {
  return Buffer.from(value ?? []).toString();
}

import type { AtOptions, ReadOptions } from "../../client/options.ts";
import type { Program } from "./program.ts";
import { asRefusal, TIMEOUT_MS } from "./retries.ts";

/** With the smallest bound, nearly every read contacts the leader; with the largest, few do. */
const STALENESS_MS = [1, 60, 300, 2000] as const;
/** The maximum age of a read, in revisions. The simulator's nodes keep a few hundred. */
const REVISIONS_BACK = [4, 40, 400, 2000] as const;
const AHEAD_CHANCE = 0.05;
const AHEAD_MAX = 5;
const PAGE_KEYS_MAX = 4;
const POLLS = [2, 5] as const;
const AT_CHANCE = 0.4;
/** Offsets into the past from the client's clock. A negative offset is in the future. */
const AGES_MS = [-500, 0, 20, 500, 5_000, 60_000] as const;

/** Historical and stale reads. Responses are verified on receipt against the model's history. */
export class PastReads {
  readonly #program: Program;
  /** The timestamp of the last change returned by a history read. */
  #seenMs: number | undefined;

  constructor(program: Program) {
    this.#program = program;
  }

  /** Makes one such read, of the key or of all keys with the same owner. */
  async read(key: string): Promise<void> {
    const { random, keys } = this.#program.context;
    const { client } = this.#program;
    switch (random.below(9)) {
      case 0:
      case 1:
        return this.#told("stale", client.get(key, { ...this.#stale(), timeoutMs: TIMEOUT_MS }));
      case 2:
        return this.#told("past", client.get(key, { ...this.#level(), ...this.#past() }));
      case 3:
      case 4: {
        const page = { limit: random.between(1, PAGE_KEYS_MAX), keysOnly: random.isLucky(0.3) };
        const options = { prefix: keys.prefixOf(key), ...page, ...this.#past() };
        return this.#told("past-range", client.range({ ...this.#level(), ...options }));
      }
      case 5: {
        const past = random.isLucky(0.5) ? {} : this.#past();
        return this.#told("count", client.count({ ...this.#level(), prefix: keys.prefixOf(key), ...past }));
      }
      case 6:
        return this.#told("revision-at", client.revisionAt(this.#time(), { key, timeoutMs: TIMEOUT_MS }));
      case 7:
        return this.#told("changes", this.pollTogether(key, this.#revision()));
      default: {
        const before = random.isLucky(0.5) ? {} : { before: this.#revision() };
        const first = client.history(key, { ...this.#level(), ...before, limit: 8 }).next();
        await this.#told("history", first);
        this.#seenMs = (await first).value?.time?.getTime() ?? this.#seenMs;
      }
    }
  }

  /** Several watches resume at once, as after a failover. They compete for the node's passes and caches. */
  async pollTogether(key: string, from: number): Promise<void> {
    const { client, context } = this.#program;
    const { random, keys, hot } = context;
    const ranges = [{ key }, { prefix: keys.prefixOf(key) }, { prefix: hot.prefix }, { prefix: "" }];
    const poll = async (): Promise<void> => {
      const asked = { ...random.pick(ranges), previous: random.isLucky(0.5), timeoutMs: TIMEOUT_MS };
      const { next, skip } = await client.changes({ ...asked, from });
      await client.changes({ ...asked, from: next, skip });
    };
    await Promise.all(Array.from({ length: random.between(...POLLS) }, poll));
  }

  async #told(kind: string, answer: Promise<unknown>): Promise<void> {
    const { count } = this.#program.context;
    try {
      await this.#program.call(answer);
      count(`read:${kind}`);
    } catch (thrown) {
      const { code } = asRefusal(thrown).failure;
      if (code === "compacted") count("read:forgotten");
      if (code === "bad_request") count("read:ahead");
      throw thrown;
    }
  }

  #stale(): ReadOptions {
    const { random } = this.#program.context;
    if (random.isLucky(0.2)) return { consistency: "stale" };
    return { consistency: "stale", maxStalenessMs: random.pick(STALENESS_MS) };
  }

  #level(): ReadOptions {
    const { random } = this.#program.context;
    const level = random.pick(["linearizable", "sequential", "stale"] as const);
    return { ...(level === "stale" ? this.#stale() : { consistency: level }), timeoutMs: TIMEOUT_MS };
  }

  #past(): AtOptions | { readonly revision: number } {
    return this.#program.context.random.isLucky(AT_CHANCE)
      ? { at: this.#time() }
      : { revision: this.#revision() };
  }

  /** Picks either a change's timestamp or a time from this client's clock, which differs from the nodes' clocks. */
  #time(): Date {
    const { random, host } = this.#program.context;
    if (this.#seenMs !== undefined && random.isLucky(0.6))
      return new Date(this.#seenMs + random.between(-1, 1));
    return new Date(host.wallMs() - random.pick(AGES_MS));
  }

  /** A revision that some client has seen, or occasionally a future one. */
  #revision(): number {
    const { random, history, calls } = this.#program.context;
    const last = Math.max(1, history.revisionMax, calls.revisionMax);
    if (random.isLucky(AHEAD_CHANCE)) return last + random.between(1, AHEAD_MAX);
    return Math.max(1, last - random.below(random.pick(REVISIONS_BACK)));
  }
}

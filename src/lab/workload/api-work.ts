import type { WatchEvent } from "../../client/replies.ts";
import { hasCode } from "../../core/base/errors.ts";
import type { Api } from "../apis/api.ts";
import { onlyReply } from "../apis/connection.ts";
import type { Acquired, Listed } from "../oracles/api-answers.ts";
import { demand } from "../oracles/violation.ts";
import { LEASE_TTL_MS } from "./drawn-change.ts";
import type { Program } from "./program.ts";
import { Reads } from "./reads.ts";
import { asRefusal } from "./retries.ts";
import { encodeTagged } from "./stored-value.ts";

/** Transactions rewrite these keys in bulk, so that lists and revisions are longer than small pages. */
export const TABLE_PREFIX = "table/";
/** Both APIs contend for it. */
const LOCK = "lock/shared";
const TABLE_KEYS = 16;
const LOCK_TTL_MS = Math.max(...LEASE_TTL_MS);
const RENEW_MS = 800;
const HOLD_MS_MAX = 1200;
const ATTEMPTS_MAX = 6;
/** Far above the ids that the cluster assigns, and those that other workers choose. */
const LEASE_IDS = [2 ** 40, 2 ** 40 + 2 ** 32] as const;
const CHANCE = { delete: 0.2, clear: 0.15, release: 0.7 } as const;

/** One application's requests to the HTTP or the etcd API. They go to the same oracles as those of the library. */
export class ApiWork {
  readonly #program: Program;
  readonly #api: Api;
  readonly #reads: Reads;
  /** The worker's name. */
  readonly #who: string;

  constructor(program: Program, api: Api, worker: string) {
    this.#program = program;
    this.#api = api;
    this.#reads = new Reads(program);
    this.#who = worker;
  }

  /** A request of any kind. Rejects if it fails. */
  async request(): Promise<void> {
    const { random, keys } = this.#program.context;
    switch (random.below(6)) {
      case 0:
      case 1:
        return this.write(keys.writable(this.#who, random));
      case 2:
        return this.#reads.linearizableWith(this.#who, keys.readable(random), (key) => this.#api.get(key));
      case 3:
        return void (await this.#list());
      default:
        return random.isLucky(CHANCE.clear) ? this.#clear() : this.#swap();
    }
  }

  async write(key: string): Promise<void> {
    const program = this.#program;
    const tag = program.context.random.isLucky(CHANCE.delete) ? undefined : program.nextTag();
    const open = program.invoke(
      this.#who,
      key,
      tag === undefined ? { kind: "delete" } : { kind: "put", tag },
    );
    try {
      program.finish(
        open,
        await (tag === undefined ? this.#api.delete(key) : this.#api.put(key, encodeTagged(tag))),
      );
    } catch (thrown) {
      const { outcome, code } = asRefusal(thrown).failure;
      program.finish(open, outcome === "unknown" ? { kind: "unknown" } : { kind: "not-applied", code });
      throw thrown;
    }
  }

  /** Without a revision, it lists the keys first, as the guides recommend. */
  async *watch(prefix: string, from: number | undefined): AsyncGenerator<WatchEvent> {
    const revision = from === undefined ? (await this.#list()).revision : from - 1;
    if (from === undefined) yield { kind: "progress", revision };
    yield* this.#api.watch(prefix, revision + 1);
  }

  /** Takes and releases a lock with a new lease, for as long as the requests succeed and `goesOn` holds. */
  async contend(goesOn: () => boolean): Promise<void> {
    const { random, host, apiAnswers, scheduler } = this.#program.context;
    const leaseId = random.between(...LEASE_IDS);
    await this.#api.grant(leaseId, LOCK_TTL_MS);
    const renewal = host.every(RENEW_MS, () => {
      scheduler.notePromises();
      this.#renew(leaseId).catch(asRefusal).catch(scheduler.fail);
    });
    try {
      while (goesOn()) {
        const acquired = await this.#acquire(leaseId, goesOn);
        apiAnswers.checkAcquired(this.#who, acquired);
        await host.sleep(random.below(HOLD_MS_MAX));
        apiAnswers.checkHeld(this.#who, acquired);
        if (!random.isLucky(CHANCE.release)) break;
        await this.#repeated(() => this.#api.release(acquired), goesOn);
        apiAnswers.checkReleased(this.#who, acquired);
      }
    } finally {
      renewal.cancel();
      await this.#revoke(leaseId).catch(asRefusal);
    }
  }

  /** Follows the holders of the lock until the stream ends. Like etcd, the etcd API may skip a brief one. */
  async observe(): Promise<void> {
    const { name } = this.#api;
    let earlier: number | undefined;
    for await (const token of this.#api.observe(LOCK)) {
      this.#program.context.apiAnswers.checkSuccession(this.#who, LOCK, [earlier, token], name === "etcd");
      earlier = token;
    }
  }

  /** Makes a request of each kind. Rejects if one fails. */
  async confirmService(): Promise<void> {
    const { random, keys } = this.#program.context;
    await this.write(keys.writable(this.#who, random));
    await this.#swap();
    await this.#list();
    const leaseId = random.between(...LEASE_IDS);
    await this.#api.grant(leaseId, LOCK_TTL_MS);
    const acquired = await this.#api.acquire(`lock/${leaseId}`, leaseId);
    await this.#renew(leaseId);
    await onlyReply(this.#api.observe(acquired.name));
    await this.#api.release(acquired);
    await this.#revoke(leaseId);
  }

  #renew(leaseId: number): Promise<void> {
    return this.#program.context.apiAnswers.checkRenewal(this.#who, leaseId, () => this.#api.renew(leaseId));
  }

  async #revoke(leaseId: number): Promise<void> {
    await this.#api.revoke(leaseId);
    this.#program.context.apiAnswers.checkRevoked(this.#who, leaseId);
  }

  async #clear(): Promise<void> {
    const cleared = await this.#api.clear(TABLE_PREFIX);
    this.#program.context.apiAnswers.checkCleared(this.#who, TABLE_PREFIX, cleared);
  }

  async #acquire(leaseId: number, goesOn: () => boolean): Promise<Acquired> {
    const { name } = this.#api;
    const acquired = await this.#repeated(() => this.#api.acquire(LOCK, leaseId), goesOn);
    this.#program.context.count(`situation:lock-over-${name}`);
    return acquired;
  }

  /** Repeats a request with the same lease on other nodes. */
  async #repeated<Answer>(request: () => Promise<Answer>, goesOn: () => boolean): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await request();
      } catch (thrown) {
        const isFinal = !asRefusal(thrown).failure.retryable || hasCode(thrown, "lease_not_found");
        if (isFinal || attempt === ATTEMPTS_MAX || !goesOn()) throw thrown;
      }
    }
  }

  async #list(): Promise<Listed> {
    const listed = await this.#fresh((floor) => this.#api.list(TABLE_PREFIX, floor));
    this.#program.context.apiAnswers.checkList(this.#who, TABLE_PREFIX, listed);
    return listed;
  }

  /** Replaces some keys by others, unless another client has changed the first key since it was read. */
  async #swap(): Promise<void> {
    const program = this.#program;
    const { random, apiAnswers } = program.context;
    const [key = "", ...others] = Array.from({ length: TABLE_KEYS }, (_, at) => `${TABLE_PREFIX}${at}`);
    const guard = { key, revision: (await this.#api.get(key)).record?.modRevision ?? 0 };
    const changed = others.filter(() => random.isLucky(0.6));
    const deletes = changed.filter(() => random.isLucky(0.3));
    const value = program.nextTag();
    const puts = [key, ...changed.filter((one) => !deletes.includes(one))].map(
      (one) => [one, value] as const,
    );
    const swap = { guard, puts, deletes, prefix: TABLE_PREFIX };
    apiAnswers.checkSwap(this.#who, swap, await this.#fresh(() => this.#api.swap(swap)));
  }

  /** Checks that the answer includes every revision that a client had seen before. */
  async #fresh<Answer extends { readonly revision: number }>(
    request: (floor: number) => Promise<Answer>,
  ): Promise<Answer> {
    const { calls } = this.#program.context;
    const floor = calls.revisionMax;
    const answer = await request(floor);
    demand(
      answer.revision >= floor,
      "revisions follow real-time order",
      () =>
        `${this.#who} got a response at revision ${answer.revision}, after a client had seen revision ${floor}`,
    );
    calls.onRevision(answer.revision);
    return answer;
  }
}

import { bytesOf, intervalOf } from "../../../src/client/arguments/key-bytes.ts";
import type { Client } from "../../../src/client/client.ts";
import { type Failure, KvdError } from "../../../src/core/base/errors.ts";
import { parseRequestId } from "../../../src/core/calls/request-id.ts";
import type { CallLog, StoreAnswer, StoreCall } from "../../../src/lab/oracles/history/call-log.ts";
import { ChangeDraw, type DrawnChange, resultOf } from "../../../src/lab/workload/drawn-change.ts";
import type { HotKeys } from "../../../src/lab/workload/hot-keys.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

/** Longer than any outage that a round may cause. */
const TIMEOUT_MS = 12_000;
/** Shorter than an election: such a request often ends with an unknown outcome. */
const SHORT_TIMEOUT_MS = 250;
const REPEATS_MAX = 5;
const CHANCE = { read: 1 / 3, short: 0.15, repeat: 0.8, elsewhere: 0.5, sequential: 0.5 } as const;
const KINDS = ["put", "put", "delete", "delete-range", "put-all", "modify", "modify", "txn", "txn"] as const;
/** No key expires, because only the lab can see in the log when it does. */
const DRAW = { lifetime: 0, previous: 1 } as const;

type Level = "linearizable" | "sequential";

interface Insisted {
  readonly reply: { readonly revision: number } | KvdError;
  /** Whether the worker's own client got it. */
  readonly isOwn: boolean;
}

export interface StoreWorkerDeps {
  readonly name: string;
  readonly client: Client;
  /** A repeat may go through any of these. */
  readonly clients: readonly Client[];
  /** The log for the calls on these keys. */
  readonly logOf: (hot: HotKeys) => CallLog;
  readonly random: SeededRandom;
}

/**
 * A client of real nodes that makes the requests that the lab draws. Its methods return the call as the log has
 * recorded it, or undefined when it surely had no effect and showed nothing. They throw the log's Violations.
 */
export class StoreWorker {
  readonly #deps: StoreWorkerDeps;
  #values = 0;

  constructor(deps: StoreWorkerDeps) {
    this.#deps = deps;
  }

  request(hot: HotKeys): Promise<StoreCall | undefined> {
    const { name, random } = this.#deps;
    const draw = new ChangeDraw(random, hot, () => `${name}.${++this.#values}`, DRAW);
    if (!random.isLucky(CHANCE.read)) return this.#change(hot, draw.draw(random.pick(KINDS)));
    const level = random.isLucky(CHANCE.sequential) ? "sequential" : "linearizable";
    if (random.isLucky(0.5)) return this.#get(hot, draw.key(), level);
    return this.range(hot, random.isLucky(0.7) ? hot.prefix : draw.key(), random.pick([2, 100, 100]), level);
  }

  async range(
    hot: HotKeys,
    prefix: string,
    limit: number,
    consistency: Level,
  ): Promise<StoreCall | undefined> {
    const { name, logOf, client } = this.#deps;
    const log = logOf(hot);
    const call = log.invoke(name, { kind: "range", ...intervalOf({ prefix }), limit }, consistency);
    const reply = await client.range({ prefix, limit, consistency, timeoutMs: TIMEOUT_MS }).catch(asKvdError);
    if (reply instanceof KvdError) return void log.drop(call);
    log.finish(call, { kind: "range", items: reply.items, more: reply.more }, reply.revision);
    return call;
  }

  async #get(hot: HotKeys, key: string, consistency: Level): Promise<StoreCall | undefined> {
    const { name, logOf, client } = this.#deps;
    const log = logOf(hot);
    const call = log.invoke(name, { kind: "get", key: bytesOf(key) }, consistency);
    const reply = await client.get(key, { consistency, timeoutMs: TIMEOUT_MS }).catch(asKvdError);
    if (reply instanceof KvdError) return void log.drop(call);
    const { record, revision } = reply;
    log.finish(call, { kind: "record", record }, revision);
    if (record !== undefined && consistency === "linearizable") hot.learn(key, record);
    return call;
  }

  async #change(hot: HotKeys, drawn: DrawnChange): Promise<StoreCall | undefined> {
    const { name, logOf } = this.#deps;
    const log = logOf(hot);
    const call = log.invoke(name, drawn.operation);
    const { reply, isOwn } = await this.#insist(drawn);
    if (reply instanceof KvdError) {
      const refusal = refusalOf(reply.failure);
      if (refusal !== undefined) log.finish(call, refusal, undefined);
      else if (reply.failure.outcome !== "unknown") return void log.drop(call);
      return call;
    }
    const result = resultOf(drawn.operation, reply);
    log.finish(call, { kind: "result", result }, result.revision, isOwn);
    hot.onResult(drawn.operation, result);
    return call;
  }

  /** Mostly repeats a change of unknown outcome under its request id, at times as another process would. */
  async #insist({ ask }: DrawnChange): Promise<Insisted> {
    const { client, clients, random } = this.#deps;
    const timeoutMs = random.isLucky(CHANCE.short) ? SHORT_TIMEOUT_MS : TIMEOUT_MS;
    const first = await ask(client, { timeoutMs }).catch(asKvdError);
    const unrepeated = { reply: first, isOwn: true };
    if (!(first instanceof KvdError) || first.failure.outcome !== "unknown") return unrepeated;
    const requestId = parseRequestId(first.requestId ?? "");
    if (requestId === undefined || !random.isLucky(CHANCE.repeat)) return unrepeated;
    for (let repeat = 0; repeat < REPEATS_MAX; repeat++) {
      const repeater = random.isLucky(CHANCE.elsewhere) ? random.pick(clients) : client;
      const again = await ask(repeater, { timeoutMs: TIMEOUT_MS, requestId }).catch(asKvdError);
      const repeated = { reply: again, isOwn: repeater === client };
      if (!(again instanceof KvdError) || refusalOf(again.failure) !== undefined) return repeated;
      // Any other refusal concerns only this repeat, unless the state machine found the request expired.
      if (again.failure.code === "expired" && again.failure.outcome === "not_applied") return repeated;
    }
    return unrepeated;
  }
}

/** A refusal by the state machine is an answer: it shows the state in which the request was executed. */
function refusalOf({ code, conflict }: Failure): StoreAnswer | undefined {
  if (code === "bad_value") return { kind: "bad-value" };
  return code === "condition_failed" ? { kind: "conflict", conflict } : undefined;
}

function asKvdError(thrown: unknown): KvdError {
  if (thrown instanceof KvdError) return thrown;
  throw thrown;
}

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client, GetOptions, GetReply, Watch } from "../../src/client/open.ts";
import { SystemClock } from "../../src/system/io/system-clock.ts";
import { runClosedLoop } from "../../src/tools/load/closed-loop.ts";
import { Latencies, type Loop } from "../../src/tools/load/loop.ts";
import { runOpenLoop } from "../../src/tools/load/open-loop.ts";
import { indexDraw, keyAt, prefixFor } from "./keys.ts";
import type { Load, LoadResult, Timing } from "./load.ts";

/** Values differ, so that no layer gains from a repetition. */
const VALUES = 64;
const FILL_OUTSTANDING = 4;
const FILL_BATCH_KEYS = 500;
const FILL_BATCH_BYTES = 128 * 1024;
const SET_UP = { timeoutMs: 60_000 };

class ListedLatencies extends Latencies {
  readonly allMs: number[] = [];

  override record(ms: number): void {
    super.record(ms);
    this.allMs.push(ms);
  }
}

/** Turns loads into calls of kvd's client library. Clients stay open from one window to the next. */
export class Workload {
  readonly #open: () => Promise<Client>;
  readonly #clients: Client[] = [];
  /** The number of keys written so far, by prefix. */
  readonly #filled = new Map<string, number>();

  constructor(open: () => Promise<Client>) {
    this.#open = open;
  }

  /** Writes the missing keys of the load in order. Returns how many now exist. */
  async fill({ keys, valueBytes }: Load): Promise<number> {
    const client = this.#clients[0] ?? (await this.#connect());
    const prefix = prefixFor(valueBytes);
    const value = randomBytes(valueBytes);
    const batchKeys = Math.min(FILL_BATCH_KEYS, Math.ceil(FILL_BATCH_BYTES / valueBytes));
    let next = this.#filled.get(prefix) ?? (await firstMissing(client, prefix));
    const write = async (): Promise<void> => {
      while (next < keys) {
        const length = Math.min(batchKeys, keys - next);
        await client.putAll(
          Array.from({ length }, () => [keyAt(prefix, next++), value] as const),
          SET_UP,
        );
      }
    };
    await Promise.all(Array.from({ length: FILL_OUTSTANDING }, write));
    this.#filled.set(prefix, next);
    return Math.min(next, keys);
  }

  /** Runs one window, and prints START and END at its bounds. `signal` ends a closed loop early. */
  async run(load: Load, timing: Timing, signal?: AbortSignal): Promise<LoadResult> {
    for (const spare of this.#clients.splice(load.connections)) spare.close();
    while (this.#clients.length < load.connections) await this.#connect();
    const watches = await this.#watch(load);
    let [reported, watchEvents] = [0, 0];
    const consumed = Promise.all(
      watches.map(async (watch) => {
        for await (const _ of watch) reported++;
      }),
    );
    const latencies = load.report && new ListedLatencies();
    const loop = {
      ...timing,
      ...(latencies && { latencies }),
      outstanding: load.outstanding,
      clock: new SystemClock(),
      request: requestOf(load, this.#clients),
      onStart: () => {
        reported = 0;
        console.log("START");
      },
      onEnd: () => {
        watchEvents = reported;
        console.log("END");
      },
    };
    const { firstError, ...result } = await (load.rate === 0
      ? runClosedLoop(loop, signal)
      : runOpenLoop({ ...loop, rate: load.rate, tick: () => sleep(1) }));
    if (firstError !== undefined) console.error(`a request failed: ${String(firstError)}`);
    for (const watch of watches) watch.close();
    await consumed;
    return {
      ...result,
      ...(load.watchers > 0 && { watchEvents }),
      ...(latencies && { latenciesMs: latencies.allMs }),
    };
  }

  close(): void {
    for (const client of this.#clients.splice(0)) client.close();
  }

  async #connect(): Promise<Client> {
    const client = await this.#open();
    this.#clients.push(client);
    // The handshake and the search for the leader stay outside the window. Only a write leads there.
    await client.delete("connect", SET_UP);
    return client;
  }

  async #watch({ watchers, keys, valueBytes }: Load): Promise<readonly Watch[]> {
    const watches = Array.from({ length: watchers }, (_, index) => {
      const client = this.#clients[index % this.#clients.length] as Client;
      return client.watch({ key: keyAt(prefixFor(valueBytes), index % keys), ...SET_UP });
    });
    await Promise.all(watches.map(({ started }) => started));
    return watches;
  }
}

/** Returns a function that sends one request of the load. A get rejects when its value cannot be right. */
function requestOf(load: Load, clients: readonly Client[]): Loop["request"] {
  const prefix = prefixFor(load.valueBytes);
  const draw = indexDraw(load.distribution, load.keys, Math.random);
  const values = Array.from({ length: VALUES }, () => randomBytes(load.valueBytes));
  const readShare = { put: 0, get: 1, sget: 1, mix: load.readPercent / 100 }[load.op];
  const options: GetOptions | undefined = load.op === "sget" ? { consistency: "sequential" } : undefined;
  const check = ({ record }: GetReply): void => {
    if (record?.value.length !== load.valueBytes) throw new Error("a key that was written has no value");
  };
  let count = 0;
  const isPinned = clients.length <= load.outstanding;
  return (lane) => {
    count++;
    const client = clients[(isPinned ? (lane ?? count) : count) % clients.length] as Client;
    const key = keyAt(prefix, draw());
    if (Math.random() < readShare) return client.get(key, options).then(check);
    return client.put(key, values[count % VALUES] as Buffer);
  };
}

async function firstMissing(client: Client, prefix: string): Promise<number> {
  let index = 0;
  for await (const { key } of client.scan({ prefix, keysOnly: true }))
    if (keyAt(prefix, index).equals(key)) index += 1;
  return index;
}

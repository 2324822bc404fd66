import { KvdError } from "../../src/base/errors.ts";
import { GROUP_ZERO, type Slot } from "../../src/base/ids.ts";
import type { Address } from "../../src/base/seams.ts";
import type { RequestId } from "../../src/client/arguments/request-id.ts";
import { Dispatcher } from "../../src/client/calls/dispatcher.ts";
import type { Target } from "../../src/client/calls/target.ts";
import { SystemClock } from "../../src/io/system-clock.ts";
import { SystemCrypto } from "../../src/io/system-crypto.ts";
import { SystemRandom } from "../../src/io/system-random.ts";
import { SystemTimers } from "../../src/io/system-timers.ts";
import { openUdpNetwork } from "../../src/io/udp-network.ts";
import type { Operation } from "../../src/kv/command.ts";
import type { KeyRecord } from "../../src/kv/key-record.ts";
import { ownerOf } from "../../src/kv/shards/map.ts";
import { Endpoint } from "../../src/transport/endpoint.ts";
import { encodeCommand } from "../../src/wire/commands/command-codec.ts";
import type { RangeItem, Reply } from "../../src/wire/reply-messages.ts";
import type { Consistency, Request } from "../../src/wire/request-messages.ts";

const PAGE_BYTES = 1024 * 1024;

/**
 * Asks one node and no other, which a client never does by itself. Tests use it to compare what each node
 * says.
 */
export class NodeCaller {
  readonly #dispatcher: Dispatcher;
  readonly #clock: SystemClock;
  readonly #address: Address;

  private constructor(address: Address, dispatcher: Dispatcher, clock: SystemClock) {
    this.#address = address;
    this.#dispatcher = dispatcher;
    this.#clock = clock;
  }

  static async open(address: Address): Promise<NodeCaller> {
    const network = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
    const clock = new SystemClock();
    const dispatcher = new Dispatcher([address], {
      network,
      openTransport: (options, deps) => new Endpoint(options, deps),
      clock,
      timers: new SystemTimers(),
      random: new SystemRandom(),
      crypto: new SystemCrypto(),
    });
    return new NodeCaller(address, dispatcher, clock);
  }

  /** The node's answer. A final refusal rejects with a KvdError. */
  ask(
    request: (id: number, timeoutMs: number) => Request,
    timeoutMs: number,
    changes = false,
    group: Target["group"] = GROUP_ZERO,
  ): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.#dispatcher.start({
        target: { kind: "node", address: this.#address, group },
        changes,
        timeoutMs,
        giveUpMs: this.#clock.nowMs() + timeoutMs,
        request,
        settle: resolve,
        fail: (failure) => reject(new KvdError(failure)),
      });
    });
  }

  /** Cluster time according to the node's greeting. A ping must have been answered before. */
  clusterTimeMs(): number {
    return this.#dispatcher.time.at(this.#clock.nowMs());
  }

  mutate(identity: RequestId, operation: Operation, timeoutMs: number): Promise<Reply> {
    const command = encodeCommand({ ...identity, acknowledged: 0 }, operation);
    return this.ask(
      (id, leftMs) => ({ kind: "mutate", id, timeoutMs: leftMs, command, forwarded: false }),
      timeoutMs,
      true,
    );
  }

  /** A linearizable read that this node answers. Unless it leads, it asks the leader for the index first. */
  async get(
    key: string,
    timeoutMs: number,
  ): Promise<{ readonly record: KeyRecord | undefined; readonly revision: number }> {
    const bytes = new TextEncoder().encode(key);
    const consistency: Consistency = { level: "linearizable" };
    const request = (id: number, leftMs: number): Request => ({
      kind: "get",
      id,
      timeoutMs: leftMs,
      key: bytes,
      consistency,
    });
    const { body, revision } = await this.ask(request, timeoutMs, false, (map) => ownerOf(map, bytes));
    if (body.kind !== "record") throw new Error(`a get was answered by ${body.kind}`);
    return { record: body.record, revision };
  }

  /** Every record of the node's own replica, once it has applied all slots below `token`. */
  async allRecords(token: Slot, timeoutMs: number): Promise<ReadonlyMap<string, RangeItem>> {
    const found = new Map<string, RangeItem>();
    for await (const items of this.pages(token, timeoutMs))
      for (const item of items) found.set(new TextDecoder().decode(item.key), item);
    return found;
  }

  /** The same, page by page. */
  async *pages(token: Slot, timeoutMs: number): AsyncGenerator<readonly RangeItem[], void, undefined> {
    const consistency: Consistency = { level: "sequential", token };
    let start: Uint8Array = new Uint8Array(0);
    for (;;) {
      const page = {
        kind: "range",
        start,
        end: undefined,
        limit: 10_000,
        bytesMax: PAGE_BYTES,
        keysOnly: false,
        consistency,
      } as const;
      const { body } = await this.ask((id, leftMs) => ({ ...page, id, timeoutMs: leftMs }), timeoutMs);
      if (body.kind !== "range") throw new Error(`a range was answered by ${body.kind}`);
      yield body.items;
      const last = body.items.at(-1);
      if (!body.more || last === undefined) return;
      start = Uint8Array.from([...last.key, 0]);
    }
  }

  close(): void {
    this.#dispatcher.close();
  }
}

import type { Target } from "../../../src/client/calls/target.ts";
import { ROOT_GROUP, type Slot } from "../../../src/core/base/ids.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import type { RequestId } from "../../../src/core/calls/request-id.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { ownerOf } from "../../../src/core/kv/shards/map.ts";
import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import { encodeCommand } from "../../../src/core/wire/commands/command-codec.ts";
import type { RangeItem, Reply } from "../../../src/core/wire/reply-messages.ts";
import type { Consistency, Request } from "../../../src/core/wire/request-messages.ts";
import { linearizableGet, NodeClient, type NodeRead } from "../../../src/lab/node-client.ts";
import { readKeyFile } from "../../../src/system/io/key-file.ts";
import { keysOf } from "../../../src/system/io/principal-token.ts";
import { SystemClock } from "../../../src/system/io/system-clock.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { SystemTimers } from "../../../src/system/io/system-timers.ts";
import { openUdpNetwork } from "../../../src/system/io/udp-network.ts";

const PAGE_BYTES = 1024 * 1024;

/** Asks one real node and no other, so that a test can compare what each node says. */
export class NodeCaller {
  readonly #client: NodeClient;
  readonly #clock: SystemClock;

  private constructor(client: NodeClient, clock: SystemClock) {
    this.#client = client;
    this.#clock = clock;
  }

  static async open(address: Address, keyFile?: string): Promise<NodeCaller> {
    const network = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
    const clock = new SystemClock();
    const client = new NodeClient(address, {
      network,
      openTransport: (options, deps) => new Endpoint(options, deps),
      credentials: credentialsOf(keyFile),
      clock,
      timers: new SystemTimers(),
      random: new SystemRandom(),
      crypto: new SystemCrypto(),
    });
    return new NodeCaller(client, clock);
  }

  /** The node's answer. A final refusal rejects with a KvdError. */
  ask(
    request: (id: number, timeoutMs: number) => Request,
    timeoutMs: number,
    changes = false,
    group: Target["group"] = ROOT_GROUP,
  ): Promise<Reply> {
    return this.#client.ask({ request, timeoutMs, changes, group });
  }

  /** Cluster time according to the node's greeting. A ping must have been answered before. */
  clusterTimeMs(): number {
    return this.#client.time.at(this.#clock.nowMs());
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
  async get(key: string, timeoutMs: number): Promise<NodeRead> {
    const bytes = new TextEncoder().encode(key);
    const { body, revision } = await this.ask(linearizableGet(bytes), timeoutMs, false, (map) =>
      ownerOf(map, bytes),
    );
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
    this.#client.close();
  }
}

export function credentialsOf(keyFile: string | undefined): Credentials | undefined {
  if (keyFile === undefined) return undefined;
  const token = readKeyFile(keyFile);
  const { verifier, pair } = keysOf(token);
  return { kind: "principal", id: token.id, secret: verifier, pair };
}

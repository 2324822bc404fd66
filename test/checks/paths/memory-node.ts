import { nodeId } from "../../../src/core/base/ids.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import type { Membership } from "../../../src/core/paxos/membership/membership.ts";
import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import type { EndpointServices, LinkHandler } from "../../../src/core/transport/service.ts";
import { KvdNode } from "../../../src/node/runtime/node.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import type { Disk } from "../../../src/node/storage/disk.ts";
import { SystemClock } from "../../../src/system/io/system-clock.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { SystemTimers } from "../../../src/system/io/system-timers.ts";
import { openUdpNetwork } from "../../../src/system/io/udp-network.ts";
import { unfragmentedBytes } from "../../../src/system/io/unfragmented-bytes.ts";
import { IN_MEMORY, initialisedInMemory } from "../../framework/storage/memory-disk.ts";
import { Arrivals } from "./arrivals.ts";

const AMPLE_SPACE = { freeBytes: 2 ** 40, totalBytes: 2 ** 41, logFileBytes: 0 };
const CLUSTER_ID = new Uint8Array(32).fill(7);

/** A node with its storage in memory, so that only the network is measured. */
export class MemoryNode {
  readonly #address: Address;
  readonly #disk: Promise<Disk>;
  #node: KvdNode | undefined;
  /** Since the last start. */
  arrivals = new Arrivals();

  /** `index` is its place among the addresses of all members. */
  constructor(index: number, addresses: readonly Address[]) {
    const genesis: Membership = {
      epoch: 1,
      members: addresses.map((address, place) => ({
        id: nodeId(place + 1),
        name: `n${place + 1}`,
        address,
        role: "voter",
        incarnation: new Uint8Array(16).fill(place + 1),
      })),
      nextNodeId: addresses.length + 1,
    };
    this.#address = addresses[index] as Address;
    const incarnation = new Uint8Array(16).fill(index + 1);
    this.#disk = initialisedInMemory({
      clusterId: CLUSTER_ID,
      node: nodeId(index + 1),
      incarnation,
      genesis,
    });
  }

  get isLeader(): boolean {
    return this.#node?.status().role === "leader";
  }

  /** The applied watermark. */
  get applied(): number {
    return this.#node?.status().applied ?? 0;
  }

  async start(): Promise<void> {
    const network = await openUdpNetwork(this.#address, { joinsPackets: true });
    const arrivals = new Arrivals();
    this.arrivals = arrivals;
    const crypto = new SystemCrypto();
    const timers = new SystemTimers();
    const end = (reason: string): never => {
      throw new Error(reason);
    };
    this.#node = new KvdNode(
      {
        version: "paths",
        history: { ageMs: 1000, revisions: 1000 },
        space: { reserveBytes: undefined, quotaBytes: undefined },
        tail: { slots: 50, bytes: 2 ** 20 },
        snapshotPeriod: { slots: 200, bytes: 2 ** 22 },
      },
      {
        storage: await openDataDirectory(IN_MEMORY, { crypto, timers, fatal: end, disk: await this.#disk }),
        network,
        openTransport: (options, deps) => new Endpoint(options, { ...deps, handler: noting(deps, arrivals) }),
        clock: new SystemClock(),
        timers,
        random: new SystemRandom(),
        crypto,
        retire: (_why, reason) => end(reason),
        quarantine: end,
        log: () => undefined,
        isSameHost: () => false,
        unfragmentedBytes,
        disk: () => AMPLE_SPACE,
      },
    );
    this.#node.start();
  }

  async stop(): Promise<void> {
    const node = this.#node;
    this.#node = undefined;
    await node?.stop();
  }
}

function noting({ handler }: EndpointServices, arrivals: Arrivals): LinkHandler {
  return {
    judge: (hello, from, remote) => handler.judge(hello, from, remote),
    onUp: (link, body, from, initiator) => handler.onUp(link, body, from, initiator),
    onDown: (link, reason, detail) => handler.onDown(link, reason, detail),
    onPayload: (link, payload) => {
      arrivals.onPayload(payload);
      handler.onPayload(link, payload);
    },
  };
}

import { EMPTY_BYTES } from "../../src/core/base/bytes.ts";
import { CLUSTER_LATEST } from "../../src/core/base/cluster-version.ts";
import { BALLOT_ZERO, ballot, ROOT_GROUP, slot } from "../../src/core/base/ids.ts";
import { MESSAGE_BYTES_MAX, TICK_MS } from "../../src/core/base/limits.ts";
import type { Address, Crypto, Network, Random } from "../../src/core/base/seams.ts";
import type { Message } from "../../src/core/paxos/messages.ts";
import { Endpoint } from "../../src/core/transport/endpoint.ts";
import type { LinkId } from "../../src/core/transport/service.ts";
import { encodeRequest } from "../../src/core/wire/client-codec.ts";
import { encodeAnnouncement } from "../../src/core/wire/members/announcement-codec.ts";
import { encodeHello } from "../../src/core/wire/members/hello-codec.ts";
import { encodePeer } from "../../src/core/wire/members/peer-codec.ts";
import { encodeSnapshotMessage } from "../../src/core/wire/members/snapshot-codec.ts";
import { STALE } from "../../src/core/wire/request-messages.ts";
import type { Host } from "../../src/lab/world/host.ts";
import type { NodeKeys } from "../../src/node/runtime/base/node-keys.ts";
import type { Identity } from "../../src/node/storage/storage.ts";

/** Above any start count, round, slot or epoch of a run. */
const HIGH = 100_000;

export interface IntruderOptions {
  readonly host: Host;
  readonly network: Network;
  readonly random: Random;
  readonly crypto: Crypto;
  /** The intruder's claimed identity, and the keys that it has retained or generated. */
  readonly identity: Identity;
  readonly keys: Pick<NodeKeys, "pairs" | "clusterKeys">;
  readonly onPayload: (payload: Uint8Array) => void;
}

/** A node that has the cluster key, but is not a member. It asks for data in every way, and tries to take over. */
export class Intruder {
  readonly #options: IntruderOptions;
  readonly #endpoint: Endpoint;
  /** The links that are up. */
  readonly #links = new Set<LinkId>();
  #attempts: LinkId[] = [];

  constructor(options: IntruderOptions) {
    const { host, network, random, crypto, keys, onPayload } = options;
    const limits = {
      receiveBufferBytes: 2 ** 20,
      linksMax: 0,
      messageBytesMax: MESSAGE_BYTES_MAX,
      idleTimeoutMs: HIGH,
    };
    this.#options = options;
    this.#endpoint = new Endpoint(
      { ...limits, isSameHost: () => true },
      {
        random,
        crypto,
        keyring: { ...keys, principalKeys: () => [] },
        transmit: (to, datagram) => network.send(to, datagram),
        handler: {
          judge: () => ({ kind: "ignore" }),
          onUp: (link) => this.#links.add(link),
          onPayload: (_link, payload) => onPayload(payload),
          onDown: (link) => this.#links.delete(link),
        },
      },
    );
    network.onDatagram((datagram, from) => this.#endpoint.receive(datagram, from, host.nowMs()));
    host.every(10 * TICK_MS, () => this.#tick());
  }

  /** Connects to a node. Half of the hellos claim that the node has lost votes, which would stop it permanently. */
  dial(address: Address, key: Uint8Array): void {
    const { identity, host, random } = this.#options;
    const witness = {
      witnessPromised: 0,
      witnessAccepted: 0,
      witnessEnd: HIGH * random.below(2),
      groupWitnesses: [],
    };
    const process = {
      startCount: HIGH,
      nonce: new Uint8Array(8),
      isCopy: false,
      version: CLUSTER_LATEST,
    } as const;
    const hello = encodeHello({ kind: "peer", ...identity, ...process, ...witness });
    this.#attempts.push(this.#endpoint.connect(address, hello, host.nowMs(), { kind: "node", key }));
  }

  hangUp(): void {
    for (const link of this.#attempts) this.#endpoint.close(link);
    this.#attempts = [];
  }

  #tick(): void {
    const { host, identity } = this.#options;
    this.#endpoint.tick(host.nowMs());
    for (const link of this.#links)
      for (const payload of attacksOf(identity)) this.#endpoint.sendMessage(link, payload);
    this.#endpoint.flush(host.nowMs());
  }
}

function attacksOf({ node, genesis }: Identity): readonly Uint8Array[] {
  const [first, high] = [slot(1), ballot(HIGH, node)];
  const messages: readonly Message[] = [
    { kind: "fetch", from: first },
    { kind: "prepare", ballot: high, from: first, handOver: BALLOT_ZERO },
    { kind: "pre-vote", ballot: high, learned: slot(HIGH) },
    { kind: "chosen", from: first, values: [], learned: first, firstKept: first },
  ];
  const everything = { start: EMPTY_BYTES, end: undefined, limit: HIGH, bytesMax: HIGH, keysOnly: false };
  return [
    ...messages.map((message) => encodePeer(ROOT_GROUP, message)),
    encodeSnapshotMessage(ROOT_GROUP, { kind: "snapshot-ask", least: first, hash: undefined }),
    encodeAnnouncement({ membership: { ...genesis, epoch: HIGH }, settled: true, locations: [] }),
    encodeRequest({ kind: "range", id: 1, timeoutMs: HIGH, consistency: STALE, ...everything }),
  ];
}

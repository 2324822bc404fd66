import { copyBytes } from "../../core/base/bytes.ts";
import type { Address, Random } from "../../core/base/seams.ts";
import { openUdpNetwork, type UdpNetwork } from "../../system/io/udp-network.ts";

const HOST = "127.0.0.1";

/** A node's two addresses: its port at the relay, and its real one. */
interface RelayedNode {
  readonly name: string;
  /** The relay socket that receives datagrams for this node. */
  readonly outside: UdpNetwork;
  /** The node's actual listen address. */
  inside: Address | undefined;
}

/** Uniform random packet loss. */
export interface Loss {
  /** The probability, from 0 to 1, that each datagram is dropped. */
  readonly share: number;
  readonly random: Random;
}

/**
 * A proxy between local nodes that simulates partitions and packet loss. Each node advertises a relay port. Datagrams
 * sent to it are forwarded from the sender's relay port. Client traffic is forwarded only after `acceptClients`, using
 * one port per client and node.
 */
export class UdpRelay {
  readonly #nodes: readonly RelayedNode[];
  readonly #byPort = new Map<number, RelayedNode>();
  /** Blocked directions, as `FROM>TO` node names. */
  readonly #cut = new Set<string>();
  #loss: Loss | undefined;
  /** Relay ports for clients, keyed by `CLIENT'S PORT>NODE`. Undefined if clients are blocked. */
  #clients: Map<string, Promise<UdpNetwork>> | undefined;

  private constructor(nodes: readonly RelayedNode[]) {
    this.#nodes = nodes;
    for (const node of nodes) {
      node.outside.onDatagram((datagram, from) => this.#pass(datagram, from, node));
    }
  }

  /** Opens a port for each name. */
  static async open(names: readonly string[]): Promise<UdpRelay> {
    const nodes: RelayedNode[] = [];
    for (const name of names) {
      const outside = await openUdpNetwork({ host: HOST, port: 0 });
      nodes.push({ name, outside, inside: undefined });
    }
    return new UdpRelay(nodes);
  }

  /** The `HOST:PORT` that each node must advertise, in the same order as the names. */
  get advertised(): readonly string[] {
    return this.#nodes.map(({ outside }) => `${HOST}:${outside.local.port}`);
  }

  /** Sets each node's real address, in the same order. Nothing is forwarded before this call. */
  connect(addresses: readonly Address[]): void {
    for (const [index, node] of this.#nodes.entries()) {
      node.inside = addresses[index];
      if (node.inside !== undefined) this.#byPort.set(node.inside.port, node);
    }
  }

  /** Blocks these directions and unblocks all others. */
  cutOnly(pairs: readonly (readonly [from: string, to: string])[]): void {
    this.#cut.clear();
    for (const [from, to] of pairs) this.#cut.add(`${from}>${to}`);
  }

  /** Starts dropping datagrams. Pass undefined to stop. */
  lose(loss: Loss | undefined): void {
    this.#loss = loss;
  }

  acceptClients(): void {
    this.#clients ??= new Map();
  }

  close(): void {
    for (const { outside } of this.#nodes) outside.close();
    for (const way of this.#clients?.values() ?? []) void way.then((network) => network.close());
    this.#clients = undefined;
  }

  #pass(datagram: Uint8Array, from: Address, to: RelayedNode): void {
    const sender = this.#byPort.get(from.port);
    if (to.inside === undefined || this.#isLost()) return;
    if (sender === undefined) return this.#passClients(datagram, from, to);
    if (this.#cut.has(`${sender.name}>${to.name}`)) return;
    sender.outside.send(to.inside, datagram);
  }

  #passClients(datagram: Uint8Array, from: Address, to: RelayedNode): void {
    const clients = this.#clients;
    if (clients === undefined) return;
    const name = `${from.port}>${to.name}`;
    let way = clients.get(name);
    if (way === undefined) {
      way = this.#openWay(from, to);
      clients.set(name, way);
    }
    // A copy, because the datagram may have to wait until the port is open.
    const copy = copyBytes(datagram);
    void way.then((network) => {
      if (to.inside !== undefined) network.send(to.inside, copy);
    });
  }

  async #openWay(client: Address, node: RelayedNode): Promise<UdpNetwork> {
    const network = await openUdpNetwork({ host: HOST, port: 0 });
    network.onDatagram((datagram) => {
      if (!this.#isLost()) node.outside.send(client, datagram);
    });
    return network;
  }

  #isLost(): boolean {
    const loss = this.#loss;
    return loss !== undefined && loss.random.below(1_000_000) < loss.share * 1_000_000;
  }
}

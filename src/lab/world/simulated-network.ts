import { concatBytes } from "../../core/base/bytes.ts";
import { newBytes } from "../../core/base/new-bytes.ts";
import type { Address, DatagramHandler, Network } from "../../core/base/seams.ts";
import { JOINED_PACKET_BYTES_MAX } from "../../core/transport/packets/joined-packets.ts";
import { DATAGRAM_BYTES_MAX } from "../../core/transport/packets/packet.ts";
import { chargeOf } from "../../core/transport/path/path.ts";
import type { Trace } from "../trace.ts";
import type { Host } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SeededRandom } from "./seeded-random.ts";

/** Baseline network conditions. Probabilities are per datagram (0..1), and delays are one-way, in ms. */
export interface NetworkConditions {
  readonly lossChance: number;
  readonly duplicateChance: number;
  /** The probability that one bit of a datagram is flipped. */
  readonly garbleChance: number;
  readonly delayMs: readonly [min: number, max: number];
  /** Some datagrams are delayed much longer, and arrive out of order. */
  readonly straggleChance: number;
  readonly straggleMsMax: number;
}

export const CALM: NetworkConditions = {
  lossChance: 0,
  duplicateChance: 0,
  garbleChance: 0,
  delayMs: [0.05, 0.3],
  straggleChance: 0,
  straggleMsMax: 0,
};

interface Socket {
  readonly host: Host;
  readonly life: number;
  readonly handler: DatagramHandler;
  /** The socket's external address, and its string form. A NAT may change it. */
  address: Address;
  key: string;
  /** The bytes queued for a paused process, including kernel overhead. */
  waitingBytes: number;
  /** The connected peers, keyed by address string. */
  readonly connections: Set<{ readonly peer: string; readonly onRefused: () => void }>;
}

/** The route from one socket to the address of another, whether a process listens there or not. */
interface Route {
  readonly from: Address;
  readonly sender: Socket;
  /** Look up the receiver on delivery, because a restarted process keeps its address. */
  readonly socket: string;
  /** The names of both hosts, as `FROM>TO`. */
  readonly path: string;
  /** The return path, in the same format. */
  readonly back: string;
  readonly receiver: Host;
  /** The most recently sent packets, which the receiver's kernel may still coalesce with later ones. */
  latest?: { readonly sentMs: number; readonly packets: Uint8Array[] } | undefined;
}

/** The simulated components shared by members, clients and faults. */
export interface WorldContext {
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  readonly trace: Trace;
  readonly random: SeededRandom;
}

/** Carries datagrams between hosts, and simulates network faults. */
export class SimulatedNetwork {
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #trace: Trace;
  readonly #sockets = new Map<string, Socket>();
  /** Hosts by address, whether a process listens there or not. */
  readonly #hosts = new Map<string, Host>();
  /** Directed pairs of hosts whose traffic is dropped. */
  readonly #cut = new Set<string>();
  /** Directed pairs of hosts whose traffic a firewall rejects. */
  readonly #rejected = new Set<string>();
  /** The datagrams queued on each temporarily blocked path. */
  readonly #clogged = new Map<string, (() => void)[]>();
  /** Additional delay in ms, by directed pair. */
  readonly #slow = new Map<string, number>();
  /** The hosts with a degraded link. A low-bandwidth link drains its queue at `idleMs`. */
  readonly #lossy = new Map<Host, number>();
  readonly #thin = new Map<Host, { readonly bytesPerMs: number; idleMs: number }>();
  #natPorts = 0;
  weather: NetworkConditions;
  /** Whether packets sent together may be coalesced into one datagram. The transport splits them again. */
  joinsPackets = false;

  constructor(context: Omit<WorldContext, "network">, weather: NetworkConditions) {
    const { scheduler, random, trace } = context;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#trace = trace;
    this.weather = weather;
  }

  /** Drops all traffic from one host to the other. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from}>${to}`);
  }

  /** Like `cut`, but the sender gets "connection refused", as if the process were dead. */
  reject(from: string, to: string): void {
    this.#rejected.add(`${from}>${to}`);
  }

  mend(from: string, to: string): void {
    this.#cut.delete(`${from}>${to}`);
  }

  /** Queues all traffic from one host to the other until `heal`, then delivers it all at once. */
  clog(from: string, to: string): void {
    const path = `${from}>${to}`;
    if (!this.#clogged.has(path)) this.#clogged.set(path, []);
  }

  slowDown(from: string, to: string, byMs: number): void {
    this.#slow.set(`${from}>${to}`, byMs);
  }

  /** Sets the packet loss rate of the host's link, in both directions. */
  makeLossy(host: Host, chance: number): void {
    this.#lossy.set(host, chance);
  }

  /** Limits the host's outbound bandwidth. */
  makeThin(host: Host, bytesPerMs: number): void {
    this.#thin.set(host, { bytesPerMs, idleMs: 0 });
  }

  /** Gives each of the host's sockets a new port, as when a NAT mapping expires. The process is not notified. */
  changePorts(host: Host): void {
    for (const socket of [...this.#sockets.values()]) {
      if (socket.host !== host || socket.life !== host.life) continue;
      this.#sockets.delete(socket.key);
      socket.address = { ...socket.address, port: NAT_PORT_FIRST + (this.#natPorts++ % NAT_PORTS) };
      socket.key = addressText(socket.address);
      this.#sockets.set(socket.key, socket);
      this.#hosts.set(socket.key, host);
    }
  }

  heal(): void {
    this.#cut.clear();
    this.#rejected.clear();
    this.#slow.clear();
    this.#lossy.clear();
    this.#thin.clear();
    const clogged = [...this.#clogged.values()];
    this.#clogged.clear();
    for (const waiting of clogged) for (const arrive of waiting) this.#scheduler.after(0, arrive);
  }

  /** A socket of the host's current process. `onSend` is called for each outgoing datagram, and may throw. */
  open(options: {
    readonly host: Host;
    readonly local: Address;
    readonly onSend?: (to: Address) => void;
    /** A bidirectional firewall. */
    readonly isAllowed?: (other: Address) => boolean;
  }): Network {
    const { host, local, onSend, isAllowed = () => true } = options;
    const key = addressText(local);
    const { life } = host;
    this.#hosts.set(key, host);
    const routes = new Map<Address, Route>();
    const connections: Socket["connections"] = new Set();
    let socket: Socket | undefined;
    const send: Network["send"] = (to, datagram) => {
      if (!isAllowed(to)) return;
      onSend?.(to);
      if (socket === undefined || host.life !== life) return;
      this.#trace.addBytes(datagram);
      const known = routes.get(to);
      const route = known?.from === socket.address ? known : this.#route(socket, to);
      if (route === undefined) return;
      routes.set(to, route);
      this.#send(route, datagram);
    };
    const sendJoined: Network["sendJoined"] = (to, packets, bytes) => {
      for (let at = 0; at < packets.length; at += bytes) send(to, packets.subarray(at, at + bytes));
    };
    return {
      receiveBufferBytes: RECEIVE_BUFFER_BYTES,
      local,
      send,
      sendJoined: this.joinsPackets && this.#random.isLucky(JOIN_CHANCE) ? sendJoined : undefined,
      connectTo: (peer, onRefused) => {
        const connection = { peer: addressText(peer), onRefused };
        connections.add(connection);
        return () => connections.delete(connection);
      },
      onDatagram: (receive) => {
        const handler: DatagramHandler = (datagram, from) => {
          if (isAllowed(from)) receive(datagram, from);
        };
        socket = { host, life, handler, address: local, key, waitingBytes: 0, connections };
        this.#sockets.set(key, socket);
      },
      close: () => {
        if (socket !== undefined && host.life === life) this.#sockets.delete(socket.key);
        socket = undefined;
        connections.clear();
      },
    };
  }

  /** Undefined until a process has listened on that address. */
  #route(sender: Socket, to: Address): Route | undefined {
    const socket = addressText(to);
    const receiver = this.#hosts.get(socket);
    if (receiver === undefined) return undefined;
    const [path, back] = [`${sender.host.name}>${receiver.name}`, `${receiver.name}>${sender.host.name}`];
    return { from: sender.address, sender, socket, receiver, path, back };
  }

  #send(route: Route, datagram: Uint8Array): void {
    const { duplicateChance } = this.weather;
    const lossChance =
      this.#lossy.get(route.sender.host) ?? this.#lossy.get(route.receiver) ?? this.weather.lossChance;
    if (this.#cut.has(route.path) || this.#strikes("loss", lossChance)) return;
    const copies = this.#strikes("duplicate", duplicateChance) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) this.#carry(route, this.#onTheWay(datagram));
  }

  #strikes(fault: "loss" | "duplicate" | "garble" | "straggle", chance: number): boolean {
    if (chance === 0 || !this.#random.isLucky(chance)) return false;
    this.#trace.count(`fault:${fault}`);
    return true;
  }

  #onTheWay(datagram: Uint8Array): Uint8Array {
    const copy = newBytes(datagram.length);
    copy.set(datagram);
    if (copy.length > 0 && this.#strikes("garble", this.weather.garbleChance)) {
      const at = this.#random.below(copy.length);
      copy[at] = (copy[at] as number) ^ (1 << this.#random.below(8));
    }
    return copy;
  }

  #carry(route: Route, packet: Uint8Array): void {
    if (this.joinsPackets && this.#join(route, packet)) return;
    const packets = [packet];
    const latest = { sentMs: this.#scheduler.nowMs, packets };
    route.latest = latest;
    this.#scheduler.after(this.#drawDelayMs(route.path) + this.#queueMs(route, packet), () => {
      if (route.latest === latest) route.latest = undefined;
      this.#arrive(route, packets.length === 1 ? packet : concatBytes(packets));
    });
  }

  #queueMs({ sender }: Route, packet: Uint8Array): number {
    const [link, { nowMs }] = [this.#thin.get(sender.host), this.#scheduler];
    if (link === undefined) return 0;
    link.idleMs = Math.max(link.idleMs, nowMs) + packet.length / link.bytesPerMs;
    return link.idleMs - nowMs;
  }

  #drawDelayMs(path: string): number {
    const { delayMs, straggleChance, straggleMsMax } = this.weather;
    const [min, max] = delayMs;
    const random = this.#random;
    const takesMs = min + random.fraction() * (max - min) + (this.#slow.get(path) ?? 0);
    return this.#strikes("straggle", straggleChance) ? takesMs + random.fraction() * straggleMsMax : takesMs;
  }

  /** Coalesces packets of any kind and link, as Linux does, if they have equal length. The last may be shorter. */
  #join({ latest }: Route, packet: Uint8Array): boolean {
    if (latest?.sentMs !== this.#scheduler.nowMs) return false;
    const { packets } = latest;
    const bytes = packets[0]?.length ?? 0;
    const fits = bytes <= JOINED_PACKET_BYTES_MAX && (packets.length + 1) * bytes <= DATAGRAM_BYTES_MAX;
    if (!fits || packets.at(-1)?.length !== bytes || packet.length > bytes) return false;
    if (!this.#random.isLucky(JOIN_CHANCE)) return false;
    this.#trace.count("situation:packets-joined");
    packets.push(packet);
    return true;
  }

  #arrive(route: Route, datagram: Uint8Array): void {
    const { from, path } = route;
    const waiting = this.#clogged.get(path);
    if (waiting !== undefined) {
      if (waiting.length < CLOGGED_MAX) waiting.push(() => this.#arrive(route, datagram));
      return;
    }
    const socket = this.#sockets.get(route.socket);
    if (this.#cut.has(path)) return;
    if (this.#rejected.has(path)) return this.#refuse(route, "situation:refused-by-firewall");
    if (socket === undefined || socket.life !== socket.host.life) {
      if (!route.receiver.isOff && !this.#cut.has(route.back))
        this.#refuse(route, "situation:refused-for-dead-process");
      return;
    }
    if (socket.host.state !== "paused") {
      socket.host.iterate(() => socket.handler(datagram, from));
      return;
    }
    const charge = chargeOf(datagram.length);
    if (socket.waitingBytes + charge > RECEIVE_BUFFER_BYTES) return;
    socket.waitingBytes += charge;
    socket.host.iterate(() => {
      socket.waitingBytes -= charge;
      socket.handler(datagram, from);
    });
  }

  /** Notifies the sender if it is connected to that address. Like an ICMP error, this may be delayed or lost. */
  #refuse({ sender, socket, back }: Route, situation: string): void {
    const { host, life, connections } = sender;
    const connection = [...connections].find(({ peer }) => peer === socket);
    if (connection === undefined || this.#strikes("loss", this.weather.lossChance)) return;
    this.#trace.count(situation);
    this.#scheduler.after(this.#drawDelayMs(back), () => {
      if (host.life === life) host.iterate(() => connections.has(connection) && connection.onRefused());
    });
  }
}

/** The probability that a process sends joined packets, and that an eligible packet is joined in transit. */
const JOIN_CHANCE = 0.75;

/** The NAT port range, above the simulator's listen ports. */
const NAT_PORT_FIRST = 56_000;
const NAT_PORTS = 9000;

/** The queue limit of a clogged path. Excess datagrams are dropped, as in a router. */
const CLOGGED_MAX = 2000;

/** The default receive buffer size in bytes, including kernel overhead. */
const RECEIVE_BUFFER_BYTES = 425_984;

export function addressText(address: Address): string {
  return `${address.host}:${address.port}`;
}

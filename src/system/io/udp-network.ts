import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { clearTimeout, setTimeout } from "node:timers";
import { copyBytes } from "../../core/base/bytes.ts";
import type { Address, DatagramHandler, Network, Probe } from "../../core/base/seams.ts";
import { sharePort } from "./kernel/shared-port.ts";
import { UdpOffload } from "./kernel/udp-offload.ts";
import { IS_NODE } from "./runtime.ts";
import type { Families } from "./system-lookup.ts";

/** The requested size. The kernel silently caps it at net.core.rmem_max. */
export const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;
export const SEND_BUFFER_BYTES = 1024 * 1024;
/** The memory limit for datagrams that the kernel has not yet accepted. Further ones are dropped. */
const SEND_QUEUE_BYTES_MAX = 8 * 1024 * 1024;
/** Exceeds the maximum datagram size. A longer one is passed directly to the kernel, which rejects it. */
const OUTGOING_BYTES = 64 * 1024;

/** Number of full packets per process before offload is enabled, so that short-lived clients do not load it. */
export const FULL_PACKETS_BEFORE_OFFLOAD = 100;
let fullPackets = 0;
/** Size range of a full packet between hosts. Larger packets are host-local and do not benefit from offload. */
const FULL_BYTES = { min: 1000, max: 9000 } as const;

/** Listens on all local addresses, IPv6 and IPv4. */
export const EVERYWHERE = "::";
/** The prefix of IPv4-mapped addresses on a dual-stack socket. */
const MAPPED = "::ffff:";
const LOOPBACK = "127.0.0.1";

/** How often a listener checks for added or removed local addresses. */
const ADDRESSES_MS = 2000;
/** Additional addresses get no dedicated socket, so the kernel chooses the source address of replies. */
const ADDRESSES_MAX = 256;
/** How long a probe waits for responses. */
const PROBE_MS = 400;
/** The maximum number of concurrent probes per process. A thousand clients would otherwise swamp the node they probe. */
const PROBES_MAX = 32;
/** The maximum number of connected sockets per process. A thousand clients could otherwise exhaust its file descriptors. */
const CONNECTED_MAX = 256;
const connected = new Set<Socket>();

/** A socket could not be opened. `code` is the system error code (EADDRINUSE, EADDRNOTAVAIL, EACCES, ...). */
export class BindError extends Error {
  override readonly name = "BindError";
  readonly code: string;
  readonly address: Address;

  constructor(address: Address, code: string, cause: unknown) {
    super(`cannot listen on ${address.host} port ${address.port}: ${explain(code)}`, { cause });
    this.code = code;
    this.address = address;
  }
}

export interface UdpNetworkCounters {
  /** Failed sends: unreachable address, message too long, or out of memory. */
  readonly sendErrors: number;
  /** Asynchronous socket errors, such as port unreachable. */
  readonly socketErrors: number;
  /** Bytes sent and received, excluding IP and UDP headers. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

export interface UdpOptions {
  /** Set if the handler can split coalesced packets, as the transport does. */
  readonly joinsPackets?: boolean;
}

/** One UDP port. Per-datagram errors are counted and treated as packet loss, which the transport handles. */
export class UdpNetwork implements Network {
  readonly receiveBufferBytes: number;
  readonly sendBufferBytes: number;
  readonly local: Address;
  /** Supported destination address families. */
  readonly families: Families;
  readonly sendJoined: Network["sendJoined"];
  readonly #socket: Socket;
  /** Sockets on the same port, keyed by their local address. */
  readonly #byAddress = new Map<string, Socket>();
  /** Receive-only sockets on the same port, each connected to one sender. */
  readonly #reserved = new Set<Socket>();
  /** Undefined for a socket that does not support offload. */
  readonly #offloads = new WeakMap<Socket, UdpOffload | undefined>();
  #addressTimer: NodeJS.Timeout | undefined;
  #handler: DatagramHandler | undefined;
  /** Holds the datagram being sent. The system may retain this buffer, but must not retain the caller's. */
  #outgoing = new Uint8Array(OUTGOING_BYTES);
  #state: "open" | "closed" = "open";
  #sendErrors = 0;
  #socketErrors = 0;
  #sentBytes = 0;
  #receivedBytes = 0;

  /** Takes a bound socket whose errors are handled. Call `openUdpNetwork` to get one. */
  constructor(socket: Socket, families: Families, { joinsPackets }: UdpOptions = {}) {
    this.sendJoined = joinsPackets ? this.#sendJoined.bind(this) : undefined;
    this.#socket = socket;
    this.families = families;
    // Linux reports twice the granted size, to account for its own overhead.
    this.receiveBufferBytes = socket.getRecvBufferSize();
    this.sendBufferBytes = socket.getSendBufferSize();
    const { address, port } = socket.address();
    this.local = { host: address, port };
    socket.on("error", this.#onError);
  }

  get counters(): UdpNetworkCounters {
    return {
      sendErrors: this.#sendErrors,
      socketErrors: this.#socketErrors,
      sentBytes: this.#sentBytes,
      receivedBytes: this.#receivedBytes,
    };
  }

  send(to: Address, datagram: Uint8Array): void {
    if (this.#state === "closed") return;
    const socket = this.#socketFor(to);
    const isWaiting = hasQueue(socket);
    if (isWaiting && socket.getSendQueueSize() + datagram.length > SEND_QUEUE_BYTES_MAX) {
      this.#sendErrors++;
      return;
    }
    try {
      // The socket retains a queued datagram, so allocate no more than it needs. Other runtimes do not report how long
      // they retain it.
      const bytes = isWaiting || !IS_NODE ? copyBytes(datagram) : this.#copyOut(datagram);
      socket.send(bytes, to.port, to.host, this.#onSent);
      this.#sentBytes += datagram.length;
    } catch {
      // An invalid address, such as one with port 0, is treated as an unreachable one.
      this.#sendErrors++;
    }
    // The datagram was queued, so the socket still references this buffer.
    if (!isWaiting && hasQueue(socket)) this.#outgoing = new Uint8Array(OUTGOING_BYTES);
  }

  onDatagram(handler: DatagramHandler): void {
    this.#handler = handler;
    this.#listen(this.#socket, undefined);
  }

  /**
   * The kernel prefers a connected socket over others on the same port. That socket also receives the ICMP errors
   * caused by the others. Has no effect if the bind fails.
   */
  connectTo({ host, port, via }: Address, onRefused: () => void): () => void {
    const mayBind = IS_NODE && this.#state === "open" && connected.size < CONNECTED_MAX;
    const socket = mayBind ? this.#bindBeside(via) : undefined;
    if (socket === undefined) return () => undefined;
    const release = (): void => {
      connected.delete(socket);
      if (this.#reserved.delete(socket)) socket.close();
    };
    connected.add(socket);
    this.#reserved.add(socket);
    socket.on("error", ({ code }: NodeJS.ErrnoException) => code === "ECONNREFUSED" && onRefused());
    attempt(() => socket.connect(port, host, (error?: Error) => error && release()), release);
    return release;
  }

  /**
   * Makes a wildcard socket reply from the address that received the request, as stateful firewalls require. Node neither
   * reports a datagram's destination nor lets a sender choose its source, so each address gets its own socket.
   */
  followAddresses(): void {
    try {
      const addresses = ownAddresses(this.families);
      for (const [address, socket] of this.#byAddress) {
        if (addresses.includes(address)) continue;
        this.#byAddress.delete(address);
        socket.close();
      }
      for (const address of addresses) {
        // A new IPv6 address cannot be bound for a second or two, so failures are retried in the next round.
        const socket = this.#byAddress.has(address) ? undefined : this.#bindBeside(address);
        if (socket !== undefined) this.#byAddress.set(address, socket.on("error", this.#onError));
      }
    } catch {
      // A sandbox may hide the addresses. The first socket then serves them all.
    }
    if (this.#state === "open")
      this.#addressTimer = setTimeout(() => this.followAddresses(), ADDRESSES_MS).unref();
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    clearTimeout(this.#addressTimer);
    for (const socket of this.#sockets) socket.close();
    for (const socket of this.#reserved) connected.delete(socket);
    this.#reserved.clear();
  }

  get #sockets(): readonly Socket[] {
    return [this.#socket, ...this.#byAddress.values(), ...this.#reserved];
  }

  /** Binds one more socket to the port, at `via` or at the first socket's address. Returns undefined on failure. */
  #bindBeside(via: string | undefined): Socket | undefined {
    const others = this.#sockets;
    const socket = newSocket(via === undefined ? this.families : familyOf(via), { reuseAddr: true });
    let isBound = false;
    // A connected socket gets an error for each datagram that its peer refuses, which says nothing about this machine.
    socket.on("error", () => undefined);
    sharePort(others, true);
    // The socket's `lookup` is synchronous, so the bind completes within this call.
    socket.bind({ address: via ?? this.local.host, port: this.local.port, exclusive: true }, () => {
      isBound = true;
    });
    sharePort([...others, socket], false);
    if (!isBound) return void socket.close();
    this.#listen(socket, via);
    return socket;
  }

  #listen(socket: Socket, via: string | undefined): void {
    const isMapping = this.families === "both";
    socket.on("message", (datagram, { address, port }) => {
      const host = isMapping && address.startsWith(MAPPED) ? address.slice(MAPPED.length) : address;
      this.#receivedBytes += datagram.length;
      if (datagram.length >= FULL_BYTES.min && datagram.length <= FULL_BYTES.max) this.#offloadOf(socket);
      // Use a Uint8Array, because Buffer views are several times slower to create.
      const bytes = new Uint8Array(datagram.buffer, datagram.byteOffset, datagram.length);
      this.#handler?.(bytes, via === undefined ? { host, port } : { host, port, via });
    });
  }

  #sendJoined(to: Address, packets: Uint8Array, packetBytes: number): void {
    if (this.#state === "closed") return;
    const socket = this.#socketFor(to);
    const offload = this.#offloadOf(socket);
    if (!hasQueue(socket) && offload?.send(to, packets, packetBytes)) this.#sentBytes += packets.length;
    else
      for (let at = 0; at < packets.length; at += packetBytes)
        this.send(to, packets.subarray(at, at + packetBytes));
  }

  #socketFor({ via }: Address): Socket {
    return (via === undefined ? undefined : this.#byAddress.get(via)) ?? this.#socket;
  }

  /** Call for each use of full packets. */
  #offloadOf(socket: Socket): UdpOffload | undefined {
    if (this.sendJoined === undefined || ++fullPackets <= FULL_PACKETS_BEFORE_OFFLOAD) return undefined;
    if (!this.#offloads.has(socket)) this.#offloads.set(socket, UdpOffload.start(socket));
    return this.#offloads.get(socket);
  }

  readonly #onError = (): void => {
    this.#socketErrors++;
  };

  #copyOut(datagram: Uint8Array): Uint8Array {
    if (datagram.length > OUTGOING_BYTES) return datagram;
    this.#outgoing.set(datagram);
    return this.#outgoing.subarray(0, datagram.length);
  }

  readonly #onSent = (error: Error | null): void => {
    if (error) this.#sendErrors++;
  };
}

/**
 * Binds a socket to an IP address; port 0 selects a free port. `EVERYWHERE` listens on IPv6 and IPv4, or on IPv4 only
 * if IPv6 is unavailable. Rejects with a BindError.
 */
export async function openUdpNetwork(bind: Address, options: UdpOptions = {}): Promise<UdpNetwork> {
  const families: Families = bind.host === EVERYWHERE ? "both" : familyOf(bind.host);
  if (families === "ipv4" && !/^[0-9.]+$/.test(bind.host)) throw new BindError(bind, "EINVAL", undefined);
  try {
    return await openNetwork(bind, families, options);
  } catch (error) {
    const hasNoIpv6 = error instanceof BindError && /^(EAFNOSUPPORT|EADDRNOTAVAIL)$/.test(error.code);
    if (families !== "both" || !hasNoIpv6) throw error;
    return openNetwork({ host: "0.0.0.0", port: bind.port }, "ipv4", options);
  }
}

let probes = 0;

/** Only a connected socket receives the ICMP errors that its datagrams cause. */
export const probeUdp: Probe = (to, datagrams, done) => {
  if (probes >= PROBES_MAX) return done([], undefined);
  probes++;
  const socket = newSocket(familyOf(to.host)).unref();
  const answers: Uint8Array[] = [];
  let isDone = false;
  const finish = (error?: NodeJS.ErrnoException): void => {
    if (isDone) return;
    isDone = true;
    probes--;
    socket.close();
    done(answers, error?.code);
  };
  setTimeout(finish, PROBE_MS).unref();
  socket.on("error", finish);
  socket.on("message", (answer) => answers.push(answer) === datagrams.length && finish());
  socket.on("connect", () => {
    for (const datagram of datagrams)
      attempt(() => socket.send(datagram, (error) => error && finish(error)), finish);
  });
  attempt(() => socket.connect(to.port, to.host), finish);
};

async function openNetwork(bind: Address, families: Families, options: UdpOptions): Promise<UdpNetwork> {
  const network = new UdpNetwork(await openSocket(bind, families), families, options);
  const isListener = bind.port !== 0 && (bind.host === EVERYWHERE || bind.host === "0.0.0.0");
  if (isListener && process.platform === "linux") network.followAddresses();
  return network;
}

/** Omits loopback's usual address and link-local ones, for which the system chooses the right source. */
function ownAddresses(families: Families): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const served = all.filter(
    ({ family, scopeid }) => family === "IPv4" || (families === "both" && scopeid === 0),
  );
  const addresses = new Set(served.map(({ address }) => address));
  return [...addresses]
    .filter((address) => address !== LOOPBACK && address !== "::1")
    .slice(0, ADDRESSES_MAX);
}

function hasQueue(socket: Socket): boolean {
  return IS_NODE && socket.getSendQueueCount() > 0;
}

/** A socket throws some errors and emits others. An error thrown in a timer or event would crash the process. */
function attempt(action: () => void, onError?: (error: NodeJS.ErrnoException) => void): void {
  try {
    action();
  } catch (error) {
    onError?.(error as NodeJS.ErrnoException);
  }
}

function familyOf(host: string): Families {
  return host.includes(":") ? "ipv6" : "ipv4";
}

function newSocket(families: Families, { reuseAddr = false } = {}): Socket {
  const isV6 = families !== "ipv4";
  const socket = createSocket({
    type: isV6 ? "udp6" : "udp4",
    ipv6Only: families === "ipv6",
    reuseAddr,
    // Hosts are already IP addresses. The default would resolve them again for every datagram.
    lookup: (host, _options, done) => {
      const isMapped = families === "both" && !host.includes(":");
      done(null, isMapped ? `${MAPPED}${host}` : host, isV6 ? 6 : 4);
    },
  });
  // Linux caps the requested size, but other systems fail. The socket then keeps its default.
  return socket.once("listening", () => {
    attempt(() => socket.setRecvBufferSize(RECEIVE_BUFFER_BYTES));
    attempt(() => socket.setSendBufferSize(SEND_BUFFER_BYTES));
  });
}

async function openSocket(bind: Address, families: Families): Promise<Socket> {
  const socket = newSocket(families);
  await new Promise<void>((resolve, reject) => {
    socket.once("error", (error: NodeJS.ErrnoException) => {
      socket.close();
      reject(new BindError(bind, error.code ?? "UNKNOWN", error));
    });
    // Without `exclusive`, node:cluster workers would share one socket and receive each other's responses.
    socket.bind({ port: bind.port, address: bind.host, exclusive: true }, resolve);
  });
  socket.removeAllListeners("error");
  return socket;
}

function explain(code: string): string {
  switch (code) {
    case "EADDRINUSE":
      return "address already in use (EADDRINUSE)";
    case "EADDRNOTAVAIL":
      return "address not available on this host (EADDRNOTAVAIL)";
    case "EACCES":
      return "not permitted; ports below 1024 require privileges (EACCES)";
    case "EINVAL":
      return "not an IP address";
    default:
      return code;
  }
}

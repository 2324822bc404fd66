import { getCACertificates } from "node:tls";
import type { WebSocket } from "ws";
import type { Address, DatagramHandler, Network, StreamState, Timer } from "../../core/base/seams.ts";
import { formatEndpoint, isLoopback, isUrl, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import {
  decodeRelayed,
  encodeRelayed,
  RELAY_BACKLOG_BYTES_MAX,
  RELAY_MESSAGE_BYTES_MAX,
  RELAY_PATH,
  type RelayedMembers,
} from "../../core/transport/relay-messages.ts";
import { SystemTimers } from "./system-timers.ts";
import { openWebSocket } from "./web-socket.ts";

/** The time between two attempts to connect. A pending one goes on, because a distant proxy may only be slow. */
const ATTEMPT_MS = { afterFailure: 50, besidePending: 500, max: 10_000 };
/** A connection that delivers nothing for this long after a ping is replaced. */
const SILENCE_MS = 3_000;
const PING_MS = 100;
const CLOSED = "the connection was closed";

interface Connection {
  readonly socket: WebSocket;
  /** The gateway's own node comes first. */
  readonly byId: ReadonlyMap<number, Address>;
  readonly byEndpoint: ReadonlyMap<string, number>;
}

/**
 * Carries a client's datagrams over a WebSocket to a gateway, which relays them to the members. It connects when there is
 * something to send, and tries its URLs in turn. As a destination, a URL stands for the gateway's own node, or for the
 * others in turn while no member answers.
 */
export class RelayNetwork implements Network, StreamState {
  readonly receiveBufferBytes = 2 * RELAY_BACKLOG_BYTES_MAX;
  /** No member sees an address of this process. */
  readonly local = { host: "", port: 0 };
  readonly stream: StreamState = this;
  readonly #urls: readonly string[];
  readonly #ca: string[] | undefined;
  readonly #timers = new SystemTimers();
  readonly #attempts = new Set<WebSocket>();
  /** By URL. */
  readonly #problems = new Map<string, string>();
  readonly #onLost = new Set<() => void>();
  #connection: Connection | undefined;
  #handler: DatagramHandler | undefined;
  /** The last datagram for each endpoint. Only hellos wait for a connection, and the transport repeats them. */
  readonly #waiting = new Map<string, readonly [Address, Uint8Array]>();
  readonly #attempted = { count: 0, atMs: Number.NEGATIVE_INFINITY };
  #ping: { readonly sentMs: number; readonly timer: Timer } | undefined;
  #pong = { tookMs: 0, atMs: 0 };
  #heardMs = 0;
  /** The datagrams for a URL since a member was last heard. */
  #unanswered = 0;
  #isClosed = false;

  /** Without `ca`, it trusts the CAs of Node and of the system. */
  constructor(urls: readonly string[], ca: string | undefined) {
    this.#urls = urls;
    const usesTls = urls.some((url) => url.startsWith("https:"));
    if (usesTls)
      this.#ca = ca === undefined ? [...getCACertificates(), ...getCACertificates("system")] : [ca];
  }

  get delayMs(): number {
    return Math.max(this.#pong.tookMs, this.#ping === undefined ? 0 : performance.now() - this.#ping.sentMs);
  }

  get problem(): string | undefined {
    if (this.#connection !== undefined) return undefined;
    return this.#urls.map((url) => `${url}: ${this.#problems.get(url) ?? "no connection yet"}`).join("; ");
  }

  /** Whether the gateway reaches this member within its host, where large datagrams are safe. */
  isBesideGateway(address: Address): boolean {
    const [own] = this.#connection?.byId.values() ?? [];
    return isLoopback(address) || address === own;
  }

  send(to: Address, datagram: Uint8Array): void {
    if (this.#connection === undefined) {
      this.#waiting.set(formatEndpoint(to), [to, datagram.slice()]);
      return this.#connect();
    }
    const { socket, byId, byEndpoint } = this.#connection;
    // The own node gets two hellos, because the second may be due just after the connection has opened.
    const id = isUrl(to.host)
      ? [...byId.keys()][Math.max(0, this.#unanswered++ - 1) % byId.size]
      : byEndpoint.get(formatEndpoint(to));
    if (id !== undefined && socket.bufferedAmount < RELAY_BACKLOG_BYTES_MAX)
      socket.send(encodeRelayed(id, datagram));
    if (this.#ping !== undefined || performance.now() - this.#pong.atMs < PING_MS) return;
    socket.ping();
    const timer = this.#timers.every(SILENCE_MS, () => this.#checkSilence(socket));
    this.#ping = { sentMs: performance.now(), timer };
  }

  /** A link ends with its connection, because the next one may lead to another gateway. */
  connectTo(_peer: Address, onRefused: () => void): () => void {
    this.#onLost.add(onRefused);
    return () => this.#onLost.delete(onRefused);
  }

  onDatagram(handler: DatagramHandler): void {
    this.#handler = handler;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.socket.terminate();
    this.#endAttempts();
  }

  #endAttempts(): void {
    for (const socket of this.#attempts) socket.terminate();
    this.#attempts.clear();
  }

  /** After a pause of this process, the answer may still be unread. */
  #checkSilence(socket: WebSocket): void {
    setImmediate(() => performance.now() - this.#heardMs >= SILENCE_MS && socket.terminate());
  }

  #connect(): void {
    const pauseMs =
      this.#attempts.size === 0 ? ATTEMPT_MS.afterFailure : ATTEMPT_MS.besidePending * this.#attempts.size;
    if (performance.now() - this.#attempted.atMs >= pauseMs) this.#attempt();
  }

  #attempt(): void {
    if (this.#isClosed) return;
    const url = this.#urls[this.#attempted.count++ % this.#urls.length] as string;
    this.#attempted.atMs = performance.now();
    const fail = (problem: string): void => {
      if (!this.#attempts.delete(socket)) return;
      // A server's words must not control the user's terminal.
      this.#problems.set(url, problem.replaceAll(/\p{Cc}/gu, " "));
      socket.terminate();
      if (this.#attempted.count % this.#urls.length !== 0) this.#attempt();
    };
    const socket = openWebSocket(
      new URL(url + RELAY_PATH),
      { ca: this.#ca, maxPayload: RELAY_MESSAGE_BYTES_MAX },
      fail,
    );
    const limit = this.#timers.after(ATTEMPT_MS.max, () => fail("it does not answer"));
    this.#attempts.add(socket);
    socket
      // A listener that came before the library's own would take the first bytes away from it.
      .on("upgrade", ({ socket: stream }) =>
        socket.once("open", () => stream.on("data", () => (this.#heardMs = performance.now()))),
      )
      .on("message", (message: Buffer, isBinary) => {
        if (isBinary) return this.#onRelayed(message);
        const members = membersIn(message);
        if (members === undefined) fail("this WebSocket is not kvd's");
        else this.#onMembers({ socket, ...members });
      })
      .on("pong", () => this.#endPing())
      .on("close", () => {
        limit.cancel();
        fail(CLOSED);
        if (this.#connection?.socket === socket) this.#onClosed(url);
      });
  }

  #onMembers(connection: Connection): void {
    if (!this.#attempts.delete(connection.socket) && this.#connection?.socket !== connection.socket) return;
    this.#connection = connection;
    this.#endAttempts();
    this.#unanswered = 0;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const [to, datagram] of waiting) this.send(to, datagram);
  }

  #onRelayed(message: Uint8Array): void {
    const [id, datagram] = decodeRelayed(message);
    const from = this.#connection?.byId.get(id);
    if (from === undefined || this.#isClosed) return;
    this.#unanswered = 0;
    this.#handler?.(datagram, from);
  }

  #endPing(): void {
    this.#ping?.timer.cancel();
    this.#pong = {
      tookMs: performance.now() - (this.#ping?.sentMs ?? performance.now()),
      atMs: performance.now(),
    };
    this.#ping = undefined;
  }

  #onClosed(url: string): void {
    this.#problems.set(url, CLOSED);
    this.#connection = undefined;
    this.#endPing();
    this.#pong = { tookMs: 0, atMs: 0 };
    for (const onLost of [...this.#onLost]) onLost();
  }
}

/** The server may be any, so nothing about the message is certain. */
function membersIn(message: Buffer): Omit<Connection, "socket"> | undefined {
  try {
    const members: RelayedMembers = JSON.parse(message.toString());
    const byId = new Map(members.map(({ id, endpoint }) => [Number(id), parseEndpoint(endpoint) as Address]));
    return { byId, byEndpoint: new Map([...byId].map(([id, address]) => [formatEndpoint(address), id])) };
  } catch {
    return undefined;
  }
}

import { Agent as HttpAgent, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { getCACertificates } from "node:tls";
import { WebSocket } from "ws";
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

/** The time between two attempts to connect. A pending one goes on, because a distant proxy may only be slow. */
const ATTEMPT_MS = { afterFailure: 50, besidePending: 500, max: 10_000 };
/** A connection that delivers nothing for this long after a ping is replaced. */
const SILENCE_MS = 3_000;
const PING_MS = 100;
/** Only hellos wait for a connection, and the transport repeats them. */
const WAITING_MAX = 8;

const NOT_FOUND = "use the URL of a node's HTTP port, which is 7480 by default, and kvd 0.14.0 or later";

interface Connection {
  readonly socket: WebSocket;
  readonly own: number;
  readonly byId: ReadonlyMap<number, Address>;
  readonly byEndpoint: ReadonlyMap<string, number>;
}

/**
 * Carries a client's datagrams over a WebSocket to a gateway, which relays them to the members. It connects when there is
 * something to send, and tries its URLs in turn. As a destination, a URL stands for the gateway's own node.
 */
export class RelayNetwork implements Network, StreamState {
  readonly receiveBufferBytes = 2 * RELAY_BACKLOG_BYTES_MAX;
  /** No member sees an address of this process. */
  readonly local = { host: "", port: 0 };
  readonly stream: StreamState = this;
  readonly #urls: readonly string[];
  readonly #ca: string[] | undefined;
  readonly #attempts = new Set<WebSocket>();
  /** By URL. */
  readonly #problems = new Map<string, string>();
  readonly #onLost = new Set<() => void>();
  #connection: Connection | undefined;
  #handler: DatagramHandler | undefined;
  #waiting: (readonly [Address, Uint8Array])[] = [];
  #attempted = { count: 0, atMs: Number.NEGATIVE_INFINITY };
  #ping: { readonly sentMs: number; readonly timer: Timer } | undefined;
  #pong = { tookMs: 0, atMs: 0 };
  #heardMs = 0;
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
    return isLoopback(address) || this.#idOf(address) === this.#connection?.own;
  }

  send(to: Address, datagram: Uint8Array): void {
    if (this.#connection === undefined) {
      this.#waiting = [...this.#waiting.slice(1 - WAITING_MAX), [to, datagram.slice()]];
      return this.#connect();
    }
    const [{ socket }, id] = [this.#connection, this.#idOf(to)];
    if (id !== undefined && socket.bufferedAmount < RELAY_BACKLOG_BYTES_MAX)
      socket.send(encodeRelayed(id, datagram));
    if (this.#ping !== undefined || performance.now() - this.#pong.atMs < PING_MS) return;
    socket.ping();
    const timer = new SystemTimers().every(SILENCE_MS, () => this.#checkSilence(socket));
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
    for (const socket of this.#attempts) socket.terminate();
  }

  #idOf(address: Address): number | undefined {
    return isUrl(address.host)
      ? this.#connection?.own
      : this.#connection?.byEndpoint.get(formatEndpoint(address));
  }

  /** After a pause of this process, the answer may still be unread. */
  #checkSilence(socket: WebSocket): void {
    setImmediate(() => performance.now() - this.#heardMs >= SILENCE_MS && socket.terminate());
  }

  #connect(): void {
    const { count, atMs } = this.#attempted;
    const pauseMs =
      this.#attempts.size === 0 ? ATTEMPT_MS.afterFailure : ATTEMPT_MS.besidePending * this.#attempts.size;
    if (this.#isClosed || performance.now() - atMs < pauseMs) return;
    this.#attempted = { count: count + 1, atMs: performance.now() };
    const url = this.#urls[count % this.#urls.length] as string;
    const socket = openSocket(new URL(url + RELAY_PATH), this.#ca);
    this.#attempts.add(socket);
    const fail = (problem: string): void => {
      if (this.#attempts.delete(socket)) this.#problems.set(url, problem);
      socket.terminate();
    };
    socket
      .on("upgrade", (response) => response.socket.on("data", () => (this.#heardMs = performance.now())))
      .on("unexpected-response", async (_request, response) => fail(await refusalText(response)))
      .on("error", (error) => fail(errorText(error)))
      .on("message", (message: Buffer, isBinary) => {
        if (isBinary) return this.#onRelayed(message);
        const members = membersIn(message);
        if (members === undefined) fail("this WebSocket is not kvd's");
        else this.#onMembers({ socket, ...members });
      })
      .on("pong", () => this.#endPing())
      .on("close", () => this.#onClosed(socket, url));
  }

  #onMembers(connection: Connection): void {
    if (!this.#attempts.delete(connection.socket) && this.#connection?.socket !== connection.socket) return;
    this.#connection = connection;
    for (const socket of this.#attempts) socket.terminate();
    this.#attempts.clear();
    for (const [to, datagram] of this.#waiting.splice(0)) this.send(to, datagram);
  }

  #onRelayed(message: Uint8Array): void {
    const [id, datagram] = decodeRelayed(message);
    const from = this.#connection?.byId.get(id);
    if (from !== undefined && !this.#isClosed) this.#handler?.(datagram, from);
  }

  #endPing(): void {
    this.#ping?.timer.cancel();
    this.#pong = {
      tookMs: performance.now() - (this.#ping?.sentMs ?? performance.now()),
      atMs: performance.now(),
    };
    this.#ping = undefined;
  }

  #onClosed(socket: WebSocket, url: string): void {
    if (!this.#attempts.delete(socket) && this.#connection?.socket !== socket) return;
    this.#problems.set(url, "the connection was closed");
    if (this.#connection?.socket !== socket) return;
    this.#connection = undefined;
    this.#endPing();
    this.#pong = { tookMs: 0, atMs: 0 };
    for (const onLost of [...this.#onLost]) onLost();
  }
}

function openSocket(url: URL, ca: string[] | undefined): WebSocket {
  // A proxy could not reach a tunnel on this machine.
  const isLocal = /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname);
  const options = isLocal ? {} : { proxyEnv: process.env };
  return new WebSocket(url, {
    agent: url.protocol === "https:" ? new HttpsAgent({ ...options, ca }) : new HttpAgent(options),
    handshakeTimeout: ATTEMPT_MS.max,
    maxPayload: RELAY_MESSAGE_BYTES_MAX,
    perMessageDeflate: false,
  });
}

function membersIn(message: Buffer): Omit<Connection, "socket"> | undefined {
  try {
    const { own, members }: RelayedMembers = JSON.parse(message.toString());
    const byId = new Map(members.map(({ id, endpoint }) => [id, parseEndpoint(endpoint) as Address]));
    return { own, byId, byEndpoint: new Map(members.map(({ id, endpoint }) => [endpoint, id])) };
  } catch {
    return undefined;
  }
}

/** A gateway says why in a short problem document. Other servers have only their status. */
async function refusalText(response: IncomingMessage): Promise<string> {
  const { statusCode = 0, statusMessage, headers } = response;
  const isOwn = headers["kvd-request-id"] !== undefined && statusCode !== 404;
  const problem = isOwn
    ? await response
        .take(1)
        .toArray()
        .then(([chunk]) => JSON.parse(chunk))
        .catch(() => undefined)
    : undefined;
  const advice =
    problem?.detail ??
    (headers.location === undefined
      ? statusCode === 404
        ? NOT_FOUND
        : undefined
      : `it redirects to ${headers.location}`);
  return `${statusCode} ${statusMessage}${advice === undefined ? "" : `: ${advice}`}`;
}

function errorText({ code = "", message }: NodeJS.ErrnoException): string {
  const isUntrusted = /^(?:UNABLE_TO_(?:VERIFY|GET)|(?:DEPTH_ZERO_)?SELF_SIGNED)_/.test(code);
  if (isUntrusted)
    return "its certificate is not from a trusted CA: name the CA's certificate with --ca-file, KVD_CA_FILE or the option caFile";
  return code === "EPROTO" ? "it does not use TLS: try http://" : message || code;
}

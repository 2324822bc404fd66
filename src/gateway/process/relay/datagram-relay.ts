import type { IncomingMessage, Server } from "node:http";
import type { Duplex } from "node:stream";
import { promisify } from "node:util";
import { WebSocketServer } from "ws";
import { NO_MEMORY } from "../../../core/admission/account.ts";
import { CLIENT_BYTES } from "../../../core/admission/gateway-memory.ts";
import { present } from "../../../core/base/assert.ts";
import { KvdError } from "../../../core/base/errors.ts";
import type { Address, Timer } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import {
  RELAY_MESSAGE_BYTES_MAX,
  RELAY_PATH,
  type RelayedMembers,
} from "../../../core/transport/relay-messages.ts";
import type { NodeView } from "../../../node/daemon/gateway-messages.ts";
import { EVERYWHERE, openUdpNetwork } from "../../../system/io/udp-network.ts";
import type { LocalNode } from "../../etcd/server/local-node.ts";
import { refuseForeignHost, refuseHead } from "../../http-api/access/request-guards.ts";
import { HttpError } from "../../http-api/http/http-error.ts";
import type { Route } from "../../http-api/http/route.ts";
import type { Relay } from "../../http-api/server.ts";
import { type Destinations, RelayedClient, type Services } from "./relayed-client.ts";

/** Anyone can connect, so those without a link get only a part of the memory. */
export const UNLINKED_MAX = 512;
const SWEEP_MS = 2_000;
/** A link has a keep-alive every five seconds, so a connection without one for this many sweeps has no link. */
const IDLE_SWEEPS_MAX = 8;
/** A node without a leader may be cut off from the members. Its clients may reach another gateway if they connect again. */
const LEADERLESS_SWEEPS_MAX = 2;

export interface RelayOptions {
  /** The UDP address of the gateway's own node. */
  readonly address: Address;
  /** As in `GatewayOptions`. */
  readonly openHost: string | undefined;
  readonly isEncrypted: boolean;
}

interface RelayServices extends Services {
  readonly node: Pick<LocalNode, "view" | "listeners" | "look" | "hasLeader">;
}

/** Relays datagrams between WebSockets and the members, for clients that cannot use UDP. It reads none of them. */
export class DatagramRelay implements Relay {
  readonly route: Route = {
    method: "GET",
    path: RELAY_PATH,
    access: "none",
    parameters: [],
    document: { tag: "relay", summary: "The WebSocket of kvcli, kvadm and the library.", replies: {} },
    plan: ({ headers }) => {
      throw this.#refusal(headers) ?? new KvdError(NO_MEMORY);
    },
  };
  readonly #options: RelayOptions;
  readonly #services: RelayServices;
  readonly #clients = new Set<RelayedClient>();
  readonly #sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxPayload: RELAY_MESSAGE_BYTES_MAX,
    maxFragments: 16,
    maxBufferedChunks: 256,
  });
  #sweeps: Timer | undefined;

  constructor(options: RelayOptions, services: RelayServices) {
    this.#options = options;
    this.#services = services;
  }

  accepts(request: IncomingMessage): boolean {
    if (request.url !== RELAY_PATH || this.#refusal(request.headers) !== undefined) return false;
    try {
      refuseHead(request);
      refuseForeignHost(request, this.#options.openHost);
    } catch {
      return false;
    }
    return this.#services.intake.memory.admits("stream");
  }

  serve(server: Server): void {
    const { node, timers } = this.#services;
    server.on("upgrade", (request, socket, head) => {
      socket.on("error", () => socket.destroy());
      this.#open(server, request, socket, head).catch(() => socket.destroy());
    });
    node.listeners.add((view) => {
      const destinations = this.#destinationsOf(view);
      for (const client of this.#clients) client.follow(destinations);
    });
    this.#sweeps = timers.every(SWEEP_MS, () => this.#sweep());
  }

  close(): void {
    this.#sweeps?.cancel();
    this.#sockets.close();
    for (const client of this.#clients) client.close();
  }

  #refusal({ origin, upgrade }: IncomingMessage["headers"]): HttpError | undefined {
    const { isEncrypted, openHost } = this.#options;
    // A browser lets every page open a WebSocket to any host, and always names that page.
    if (origin !== undefined) return new HttpError(403, "forbidden", "web pages may not use this route");
    if (!isEncrypted && openHost === undefined)
      return new HttpError(
        403,
        "forbidden",
        "this port requires tokens, but an unencrypted cluster would admit every relayed client: run kvadm cluster secure",
      );
    if (upgrade?.toLowerCase() !== "websocket")
      return new HttpError(
        426,
        "bad_request",
        "this route is a WebSocket: a proxy must use HTTP/1.1, and pass on the Upgrade and Connection headers",
        { headers: { Upgrade: "websocket" } },
      );
    if (this.#services.node.view !== undefined) return undefined;
    return new HttpError(503, "unavailable", "this node is starting", { retryable: true });
  }

  async #open(server: Server, request: IncomingMessage, stream: Duplex, head: Buffer): Promise<void> {
    const { intake, node } = this.#services;
    using held = new DisposableStack();
    held.use(intake.memory.count(CLIENT_BYTES.relay));
    // The UDP socket takes a file descriptor, as another connection would.
    server.maxConnections--;
    held.defer(() => server.maxConnections++);
    if ((await promisify(server.getConnections).call(server)) > server.maxConnections)
      return void stream.destroy();
    const network = held.adopt(await openUdpNetwork({ host: EVERYWHERE, port: 0 }), (udp) => udp.close());
    const source = request.socket.remoteAddress?.replace(/^::ffff:/, "");
    if (stream.destroyed || source === undefined) return void stream.destroy();
    this.#sockets.handleUpgrade(request, stream, head, (socket) => {
      const destinations = this.#destinationsOf(present(node.view, "the node has started"));
      const client = new RelayedClient({ socket, network, source }, destinations, this.#services);
      this.#makeWay();
      this.#clients.add(client);
      held.defer(() => this.#clients.delete(client));
    });
    await new Promise((closed) => stream.once("close", closed));
  }

  /** Closes the oldest anonymous connection of the host that has the most, so that a flood displaces only its own. */
  #makeWay(): void {
    const anonymous = [...this.#clients].filter(({ isAnonymous }) => isAnonymous);
    if (anonymous.length < UNLINKED_MAX) return;
    const bySource = Map.groupBy(anonymous, ({ source }) => source);
    const [oldest] = bySource.values().reduce((most, next) => (next.length > most.length ? next : most));
    oldest?.close();
  }

  #sweep(): void {
    const { node } = this.#services;
    // A member with a host name can get another IP address, which is not among the node's news.
    if (this.#clients.size > 0) void node.look();
    for (const client of this.#clients) {
      const { sweeps } = client;
      sweeps.leaderless = node.hasLeader ? 0 : sweeps.leaderless + 1;
      if (++sweeps.idle > IDLE_SWEEPS_MAX || sweeps.leaderless > LEADERLESS_SWEEPS_MAX) client.close();
    }
  }

  #destinationsOf({ status: { id: own }, members, relayKey }: NodeView): Destinations {
    const others = members.filter(({ id }) => id !== own);
    const { address } = this.#options;
    // A node that has been removed is still the one that its URL leads to.
    const endpoint = members.find(({ id }) => id === own)?.endpoint ?? formatEndpoint(address);
    const listed: RelayedMembers = [
      { id: own, endpoint },
      ...others.map(({ id, endpoint }) => ({ id, endpoint })),
    ];
    return {
      text: JSON.stringify(listed),
      members: [
        { id: own, address },
        ...others.flatMap(({ id, resolved }) => (resolved ? [{ id, address: resolved }] : [])),
      ],
      key: relayKey,
    };
  }
}

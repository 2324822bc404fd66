import type { Client } from "../../client/client.ts";
import { GatewayMemory } from "../../core/admission/gateway-memory.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import type { Address, Crypto, MessageStream } from "../../core/base/seams.ts";
import { decodeCall, decodeNodeMessage, isCall, RIGHTS_CHANGED } from "../../core/wire/port-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import { electionService } from "../../gateway/etcd/services/election-service.ts";
import { kvService } from "../../gateway/etcd/services/kv-service.ts";
import { leaseService } from "../../gateway/etcd/services/lease-service.ts";
import { lockService } from "../../gateway/etcd/services/lock-service.ts";
import type { EtcdApi, Services } from "../../gateway/etcd/services/service.ts";
import { watchService } from "../../gateway/etcd/services/watch-service.ts";
import { CallStream } from "../../gateway/port/call-stream.ts";
import { libraryOn } from "../../gateway/port/library.ts";
import { NodePort } from "../../gateway/port/node-port.ts";
import type { ClientListener, SentRequest } from "../oracles/client-tap.ts";
import { clientHost, type Host } from "../world/host.ts";
import type { ClientProgram } from "../world/nemesis.ts";
import type { WorldContext } from "../world/simulated-network.ts";

const TXN_OPERATIONS_MAX = 128;

export interface GatewayOptions extends Pick<WorldContext, "scheduler" | "random"> {
  readonly name: string;
  /** The address of its node. */
  readonly address: Address;
  readonly crypto: Crypto;
  readonly bounds: Bounds;
  /** Sees what the gateway asks of its node, as it sees the requests of a client. */
  readonly listener: ClientListener;
}

/** What the handlers of one gateway process run on. */
export interface GatewayProcess extends EtcdApi {
  readonly client: Client;
  readonly crypto: Crypto;
  readonly bounds: Bounds;
  readonly services: Services;
  readonly memory: GatewayMemory;
  /** Resets each open connection when the process ends. */
  readonly resets: Set<() => void>;
}

/** The gateway process of a member, without its sockets. It starts and ends with its node, and can also be killed or paused alone. */
export class SimulatedGateway implements ClientProgram {
  readonly host: Host;
  readonly address: Address;
  /** Undefined while the process is down. */
  process: GatewayProcess | undefined;
  readonly #options: GatewayOptions;
  /** Undefined while the node is down. */
  #node: { readonly host: Host; readonly end: StreamEnd } | undefined;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.address = options.address;
    options.scheduler.hasStreams = true;
    this.host = clientHost(options.name, options.scheduler, options.random.fork());
  }

  /** Returns the node's end of the stream. */
  onNodeStarted(host: Host): MessageStream {
    const end = new StreamEnd();
    this.#node = { host, end };
    host.soon(() => this.start());
    return end;
  }

  onNodeDown(): void {
    this.#node = undefined;
    this.kill();
  }

  start(): void {
    const node = this.#node;
    if (node === undefined || this.host.state !== "down") return;
    const { address, crypto, random, bounds } = this.#options;
    const { host } = this;
    host.start(() => {
      const seams = { clock: host, timers: host, random: random.fork(), crypto, bounds };
      const stream = new CallStream(this.#connect(node.host, node.end), seams);
      // Every simulated gateway runs this release.
      const api = {
        port: new NodePort(stream),
        clock: host,
        timers: host,
      };
      const services = {
        KV: kvService(TXN_OPERATIONS_MAX, bounds),
        Lease: leaseService(),
        Watch: watchService(api),
        Lock: lockService(api),
        Election: electionService(api),
      };
      this.process = {
        ...api,
        client: libraryOn(stream, address, seams),
        crypto,
        bounds,
        services,
        memory: new GatewayMemory(),
        resets: new Set(),
      };
    });
  }

  kill(): void {
    if (this.process === undefined) return;
    for (const reset of this.process.resets) reset();
    this.process = undefined;
    this.host.kill();
    const node = this.#node;
    node?.host.soon(() => node.end.receive(EMPTY_BYTES));
  }

  /** Returns the gateway's end of the stream. */
  #connect(node: Host, nodeEnd: StreamEnd): MessageStream {
    const { host } = this;
    const { life } = host;
    const { listener } = this.#options;
    const end = new StreamEnd();
    const asked = new Map<number, SentRequest>();
    const toGateway = (messages: readonly Uint8Array[]): void => {
      if (host.life === life) host.soon(() => messages.forEach(onAnswer));
    };
    const onAnswer = (message: Uint8Array): void => {
      const reply = replyIn(message);
      const question = reply && asked.get(reply.id);
      if (reply && question) listener.onReply(question, reply);
      end.receive(message);
    };
    end.onFlush = (messages) => {
      for (const { request } of messages.filter(isCall).map(decodeCall))
        if (typeof request !== "string" && request.kind !== "cancel")
          asked.set(request.id, listener.onRequest(request));
      node.soon(() => {
        // What the node has queued so far is for the previous process.
        if (nodeEnd.onFlush !== toGateway) nodeEnd.flush();
        nodeEnd.onFlush = toGateway;
        for (const message of messages) nodeEnd.receive(message);
      });
    };
    return end;
  }
}

/** Undefined for the other messages of a node, and for answers in etcd's encoding, which the clients check. */
function replyIn(message: Uint8Array): Reply | undefined {
  if (message[0] === RIGHTS_CHANGED[0]) return undefined;
  const read = decodeNodeMessage(message);
  if (!("answer" in read)) return undefined;
  const { body } = read.answer;
  return body.kind === "page" || body.kind === "changes" ? undefined : { ...read.answer, body };
}

class StreamEnd implements MessageStream {
  readonly unsentBytes = 0;
  onFlush: ((messages: readonly Uint8Array[]) => void) | undefined;
  receive: (message: Uint8Array) => void = () => undefined;
  readonly #queued: Uint8Array[] = [];

  send(head: Uint8Array, body: Uint8Array): void {
    this.#queued.push(concatBytes([head, body]));
  }

  flush(): void {
    const messages = this.#queued.splice(0);
    if (messages.length > 0) this.onFlush?.(messages);
  }

  onMessage(handler: (message: Uint8Array) => void): void {
    this.receive = handler;
  }
}

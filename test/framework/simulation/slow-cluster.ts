import { Client } from "../../../src/client/client.ts";
import { Intake } from "../../../src/core/admission/intake.ts";
import { present } from "../../../src/core/base/assert.ts";
import { type Failure, KvdError } from "../../../src/core/base/errors.ts";
import type { MessageStream, Network } from "../../../src/core/base/seams.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import { rootIdOf, rootVerifierOf } from "../../../src/core/transport/handshake/member-root.ts";
import type { TransportFactory } from "../../../src/core/transport/service.ts";
import { MESSAGE_TYPE, payloadKind } from "../../../src/core/wire/payload.ts";
import { decodeCall, isCall } from "../../../src/core/wire/port-codec.ts";
import { CallStream } from "../../../src/gateway/port/call-stream.ts";
import { libraryOn } from "../../../src/gateway/port/library.ts";
import { Trace } from "../../../src/lab/trace.ts";
import { credentialsOf, keysOfNodes, openEndpoint } from "../../../src/lab/world/encrypted-transport.ts";
import { clientHost, type Host } from "../../../src/lab/world/host.ts";
import { genesisOf, type Member, type MemberOptions, withJoiners } from "../../../src/lab/world/member.ts";
import { Scheduler, type SeededRun } from "../../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../../../src/lab/world/simulated-network.ts";
import { type TransportWatcher, watchedTransport } from "../../../src/lab/world/watched-transport.ts";
import { wiredMembers } from "../../../src/lab/world/wiring.ts";
import type { NodeKeys } from "../../../src/node/runtime/base/node-keys.ts";
import { MemoryStream } from "./memory-stream.ts";

/**
 * A node's CPU cost per message sent or received. A request is only copied, a member's message is also stored, and a
 * reply has to be searched for. Real nodes are many times faster, but a short run must overload these.
 */
const MESSAGE_MS = 0.05;
const BYTES_PER_MS = { request: 24_000, other: 8_000, reply: 1_000 };
/** Gateway stream messages need no packetization or encryption. Only range lookups cost the same. */
const STREAM_SHARE = 0.25;
/** The gateway's CPU time to start a request. Starting a whole burst in one pass would stall it for almost a second. */
const GATEWAY_REQUEST_MS = 2.5;
const KEY_EXCHANGE_MS = 2;
const CLIENT_PORT_FIRST = 20_000;

type SlowClusterOptions = Pick<MemberOptions, "onStep" | "keeping" | "hasOperator"> &
  Pick<TransportWatcher, "isSwallowed"> & {
    readonly size?: number;
    /** Additional nodes, which start only when added to the cluster. */
    readonly joiners?: number;
    readonly diskTimeoutMs?: number;
  };

/** A principal id, from which the key is derived, or explicit credentials. */
export type Principal = string | Extract<Credentials, { kind: "principal" }>;

export interface SlowGateway {
  readonly client: Client;
  /** Starts a request once admission allows it. As in HTTP, each route has its own queue. */
  serve(route: string, call: () => Promise<unknown>): Promise<unknown>;
}

/** An encrypted cluster whose nodes consume simulated CPU time. */
export class SlowCluster {
  readonly scheduler = new Scheduler();
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly members: readonly Member[];
  readonly keys: readonly NodeKeys[];
  /** Hosts all clients, which consume no simulated time. */
  readonly host: Host;
  readonly network: SimulatedNetwork;
  readonly #run: SeededRun;
  /** The gateway's end of each member's stream. */
  readonly #gateways = new Map<Host, MemoryStream>();
  #clients = 0;

  constructor(
    run: SeededRun,
    { isSwallowed = () => false, size = 3, joiners = 0, diskTimeoutMs, ...options }: SlowClusterOptions,
  ) {
    const { scheduler } = this;
    const { crypto } = run;
    const random = new SeededRandom(run.seed);
    const trace = new Trace(crypto, () => scheduler.nowMs);
    const network = new SimulatedNetwork({ scheduler, random: random.fork(), trace }, CALM);
    const keys = keysOfNodes(size + joiners, crypto);
    const genesis = genesisOf(size, true);
    const world = { scheduler, network, trace, crypto, random, genesis, ...options };
    const wired = wiredMembers(withJoiners(genesis, joiners, true), world, (index, member) => {
      const charge = (payload: Uint8Array): void => member().host.processor.charge(costMsOf(payload));
      const openSlowEndpoint: TransportFactory = (options, { handler, ...services }) => {
        const judge: typeof handler.judge = (...hello) => {
          member().host.processor.charge(KEY_EXCHANGE_MS);
          return handler.judge(...hello);
        };
        return openEndpoint(options, { ...services, handler: { ...handler, judge } });
      };
      const openTransport = watchedTransport(openSlowEndpoint, {
        onPayload: charge,
        onQueued: charge,
        isSwallowed,
      });
      return { keys: keys[index], openTransport, openGateway: (host) => this.#openGateway(host) };
    });
    this.members = Array.from(wired, (member) => {
      if (diskTimeoutMs !== undefined) member.storage.timeoutMs = diskTimeoutMs;
      member.start();
      return member;
    });
    this.keys = keys;
    this.random = random;
    this.trace = trace;
    this.#run = run;
    this.network = network;
    this.host = clientHost("c", scheduler, random.fork());
    this.host.start(() => undefined);
  }

  /** A socket on the clients' machine. */
  openSocket(): Network {
    return this.network.open({
      host: this.host,
      local: { host: "127.0.0.1", port: CLIENT_PORT_FIRST + this.#clients++ },
    });
  }

  /** Partitions a member from the others. Clients still reach it. */
  cutOff({ name }: Member): void {
    for (const other of this.members) {
      this.network.cut(name, other.name);
      this.network.cut(other.name, name);
    }
  }

  /** A client that talks only to these members. */
  client(principal: Principal, members: readonly Member[], openTransport = openEndpoint): Client {
    const { host } = this;
    const { crypto } = this.#run;
    const network = this.openSocket();
    const credentials = typeof principal === "string" ? credentialsOf(principal, crypto) : principal;
    return new Client(
      { endpoints: members.map(({ address }) => address), onlyEndpoints: true },
      { network, openTransport, credentials, crypto, clock: host, timers: host, random: this.random.fork() },
    );
  }

  /** The credentials of root on a member's machine. */
  rootOf({ id, name }: Member): Exclude<Principal, string> {
    const pair = present(this.keys[id - 1]?.pairs[0], "each node has a key");
    const clusterKey = present(this.keys[id - 1]?.clusterKeys[0], "the cluster has a key");
    const secret = rootVerifierOf(pair.publicKey, clusterKey, this.#run.crypto);
    return { kind: "principal", id: rootIdOf(name), secret, pair };
  }

  /** A member's gateway. Unlike the clients, it consumes simulated CPU time. */
  gateway({ host: memberHost, address }: Member, renewRights?: () => Promise<unknown>): SlowGateway {
    const host = clientHost("f", this.scheduler, this.random.fork());
    host.start(() => undefined);
    const stream = present(this.#gateways.get(memberHost), "the member has started");
    stream.timers = host;
    const seams = { clock: host, timers: host, random: this.random.fork() };
    const client = libraryOn(new CallStream(stream, seams, renewRights), address, seams);
    const intake = new Intake(host);
    const serve: SlowGateway["serve"] = (route, call) =>
      new Promise((resolve) =>
        host.soon(() =>
          intake.add("request", route, () => {
            host.processor.charge(GATEWAY_REQUEST_MS);
            resolve(call());
          }),
        ),
      );
    return { client, serve };
  }

  #openGateway(host: Host): MessageStream {
    const stream = new MemoryStream(host);
    this.#gateways.set(host, stream.other);
    const charge = (payload: Uint8Array): void =>
      host.processor.charge(costMsOf(payload) * (payload[0] === MESSAGE_TYPE.rangeReply ? 1 : STREAM_SHARE));
    return {
      unsentBytes: 0,
      flush: () => stream.flush(),
      send: (head, body) => {
        charge(body);
        stream.send(head, body);
      },
      onMessage: (handler) =>
        stream.onMessage((message) => {
          if (isCall(message)) charge(decodeCall(message).payload);
          handler(message);
        }),
    };
  }

  /** Runs a step repeatedly, concurrently with the scenario. */
  repeat(step: () => Promise<void>, isOver: () => boolean): void {
    const loop = async (): Promise<void> => {
      while (!isOver()) await step();
    };
    loop().catch(this.scheduler.fail);
  }

  /** Advances virtual time until the scenario ends. */
  async play(story: Promise<void>): Promise<void> {
    let hasEnded = false;
    story.then(() => {
      hasEnded = true;
    }, this.scheduler.fail);
    await this.scheduler.run(Number.POSITIVE_INFINITY, this.#run.settle, () => hasEnded);
  }
}

export async function failureOf(call: Promise<unknown>): Promise<Failure | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (error instanceof KvdError) return error.failure;
    throw error;
  }
}

function costMsOf(payload: Uint8Array): number {
  const kind = payloadKind(payload);
  return MESSAGE_MS + payload.length / BYTES_PER_MS[kind === "request" || kind === "reply" ? kind : "other"];
}

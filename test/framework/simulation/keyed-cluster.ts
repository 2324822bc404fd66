import { setImmediate } from "node:timers/promises";
import type { ClientSystem } from "../../../src/client/calls/links.ts";
import { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import type { Address, Lookup } from "../../../src/core/base/seams.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import { CallStream } from "../../../src/gateway/port/call-stream.ts";
import { libraryOn } from "../../../src/gateway/port/library.ts";
import { NodePort } from "../../../src/gateway/port/node-port.ts";
import type { Volume } from "../../../src/lab/disk/volume.ts";
import { Trace } from "../../../src/lab/trace.ts";
import { openEndpoint } from "../../../src/lab/world/encrypted-transport.ts";
import { clientHost } from "../../../src/lab/world/host.ts";
import { genesisOf, type Member } from "../../../src/lab/world/member.ts";
import { Scheduler } from "../../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../../../src/lab/world/simulated-network.ts";
import { watchedTransport } from "../../../src/lab/world/watched-transport.ts";
import { wiredMembers } from "../../../src/lab/world/wiring.ts";
import type { NodeOptions } from "../../../src/node/runtime/base/node-options.ts";
import type { KvdNode } from "../../../src/node/runtime/node.ts";
import type { InitialIdentity } from "../../../src/node/storage/format/identity-record.ts";
import { keysOf, newToken, type Token, verifierOf } from "../../../src/system/io/principal-token.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { MemoryStream } from "./memory-stream.ts";

const crypto = new SystemCrypto();
const LONG = { slots: 100_000, bytes: Number.POSITIVE_INFINITY };

export function credentialsOf(token: Token): Credentials {
  const { verifier, pair } = keysOf(token);
  return { kind: "principal", id: token.id, secret: verifier, pair };
}

/** Three nodes in virtual time, each with keys of its own, and the client of their first admin. */
export class KeyedCluster {
  readonly #scheduler = new Scheduler();
  readonly #random: SeededRandom;
  readonly #trace = new Trace(crypto, () => this.#scheduler.nowMs);
  readonly #network: SimulatedNetwork;
  readonly #options: Partial<NodeOptions>;
  readonly #isPlain: boolean;
  #members: readonly Member[] = [];
  #sockets = 0;
  /** If given, members have their names as host names, and resolve them here. */
  readonly #lookup: Lookup | undefined;
  readonly endpoints: readonly Address[] = genesisOf(3, false).members.map(({ address }) => address);
  readonly clusterKey: Uint8Array;
  /** For each node, the end of the stream that its etcd listener would hold. */
  readonly gatewayStreams: MemoryStream[] = [];
  /** The length of each reliable message over the network. */
  readonly sent: number[] = [];
  /** The events that the nodes have logged. */
  readonly events: string[] = [];
  readonly #openTransport = watchedTransport(openEndpoint, {
    onPayload() {},
    onQueued: (payload) => void this.sent.push(payload.length),
  });
  readonly adminToken = newToken("admin");
  readonly admin: Client;

  /** With `isPlain` the nodes have no keys after all. */
  constructor(
    options: Partial<NodeOptions> = {},
    { isPlain = false, lookup, seed = 1 }: { isPlain?: boolean; lookup?: Lookup; seed?: number } = {},
  ) {
    this.#random = new SeededRandom(seed);
    this.#network = new SimulatedNetwork(
      { scheduler: this.#scheduler, trace: this.#trace, random: this.#random.fork() },
      CALM,
    );
    this.clusterKey = this.#random.bytes(32);
    this.#lookup = lookup;
    this.#isPlain = isPlain;
    this.#options = options;
    this.found(this.adminToken);
    this.admin = this.client(isPlain ? {} : { credentials: credentialsOf(this.adminToken) });
  }

  /** The running nodes. One that is down leaves a gap. */
  get nodes(): readonly KvdNode[] {
    const nodes: KvdNode[] = [];
    for (const [index, { node }] of this.#members.entries()) if (node !== undefined) nodes[index] = node;
    return nodes;
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  /**
   * Starts a new cluster at the same addresses, in the place of the one that was there. `volumeOf` can fill its disks, and
   * `installsAdmin` is asked after that.
   */
  found(
    admin: Token,
    volumeOf?: (identity: InitialIdentity) => Promise<Volume>,
    installsAdmin = () => true,
  ): void {
    for (const member of this.#members) member.kill();
    const plain = genesisOf(3, false);
    const pairs = plain.members.map(() => crypto.keyPair(this.#random.bytes(32)));
    const pairAt = (index: number) => present(pairs[index], "each member has a pair");
    const members = plain.members.map((member, index) => ({
      ...member,
      ...(this.#lookup && { address: { ...member.address, host: member.name } }),
      key: pairAt(index).publicKey,
    }));
    const keysAt = (index: number) => ({
      pairs: [pairAt(index)],
      clusterKeys: [this.clusterKey],
      get founder() {
        return installsAdmin() ? { id: admin.id, verifier: verifierOf(admin) } : undefined;
      },
    });
    const world = {
      scheduler: this.#scheduler,
      network: this.#network,
      trace: this.#trace,
      random: this.#random,
      crypto,
      genesis: this.#isPlain ? plain : { ...plain, members },
      nodeOptions: {
        version: "test",
        tail: LONG,
        snapshotPeriod: LONG,
        linkAgeMsMax: 3_600_000,
        ...this.#options,
      },
      lookup: this.#lookup,
      openTransport: this.#openTransport,
      onLog: (event: string) => void this.events.push(event),
    };
    const streams: MemoryStream[] = [];
    this.#members = [
      ...wiredMembers(plain, world, (index) => ({
        keys: this.#isPlain ? undefined : keysAt(index),
        openGateway: () => streams[index],
      })),
    ];
    for (const [index, member] of this.#members.entries()) {
      const stream = new MemoryStream(member.host);
      [streams[index], this.gatewayStreams[index]] = [stream, stream.other];
      if (volumeOf === undefined) member.start();
      else void this.#restore(member, volumeOf(member.storage.identity));
    }
  }

  async #restore(member: Member, volume: Promise<Volume>): Promise<void> {
    // A restored cluster takes its revisions from the clock.
    member.host.jumpWallClock(1.7e12 + this.#scheduler.nowMs - member.host.wallMs());
    member.storage.replace({ volume: await volume });
    member.start();
  }

  setClocks(wallMs: number): void {
    for (const { host } of this.#members) host.jumpWallClock(wallMs - host.wallMs());
  }

  kill(index: number): void {
    present(this.#members[index], "the node exists").kill();
  }

  /** Starts a node that was killed, optionally at another IP address. */
  start(index: number, ip?: string): void {
    const member = present(this.#members[index], "the node exists");
    member.address = { ...member.address, host: ip ?? member.address.host };
    member.start();
  }

  /** A machine and a socket for a client. */
  seams(): ClientSystem {
    const host = clientHost("client", this.#scheduler, this.#random.fork());
    host.start(() => undefined);
    return {
      network: this.#network.open({ host, local: { host: "10.0.1.1", port: 10_000 + this.#sockets++ } }),
      openTransport: this.#openTransport,
      ...(this.#lookup && { lookup: this.#lookup }),
      clock: host,
      timers: host,
      random: this.#random.fork(),
      crypto,
    };
  }

  client(keys: Partial<ClientSystem>): Client {
    return new Client({ endpoints: this.endpoints, timeoutMs: 20_000 }, { ...this.seams(), ...keys });
  }

  /** What the gateway of a node has. It replaces any earlier gateway of that node. */
  gateway(index: number) {
    const [end, seams] = [present(this.gatewayStreams[index], "the node exists"), this.seams()];
    end.timers = seams.timers;
    const stream = new CallStream(end, seams);
    const client = libraryOn(stream, present(this.endpoints[index], "the node exists"), seams);
    return { port: new NodePort(stream), client, stream, clock: seams.clock, timers: seams.timers };
  }

  /** Creates a principal that may read and write below `prefix`, and returns its client. */
  async principal(token: Token, prefix = ""): Promise<Client> {
    await this.ended(
      this.admin.createPrincipal(token.id, { role: "read-write", prefix, verifier: verifierOf(token) }),
    );
    await this.runFor(200);
    return this.client({ credentials: credentialsOf(token) });
  }

  async runFor(ms: number, isDone = () => false): Promise<void> {
    for (let leftMs = ms; leftMs > 0 && !isDone(); leftMs -= 20) {
      // Node's streams take several turns to pass something on, and virtual time must not run ahead of them.
      await setImmediate();
      await this.#scheduler.run(this.#scheduler.nowMs + 20, settledPromises, () => false);
    }
  }

  /** Lets virtual time pass until the call has ended. */
  async ended<Answer>(call: Promise<Answer>): Promise<Answer> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => {
      isSettled = true;
    });
    await this.runFor(60_000, () => isSettled);
    if (!isSettled) throw new Error("the call has not ended");
    return call;
  }

  /** "done", or the code with which the call fails. */
  codeOf(call: Promise<unknown>): Promise<string> {
    return this.ended(call).then(
      () => "done",
      (error: unknown) => (error instanceof KvdError ? error.failure.code : String(error)),
    );
  }
}

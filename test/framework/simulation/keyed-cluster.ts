import { setImmediate } from "node:timers/promises";
import type { ClientSystem } from "../../../src/client/calls/links.ts";
import { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import type { Address, Lookup } from "../../../src/core/base/seams.ts";
import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import { CallStream } from "../../../src/gateway/port/call-stream.ts";
import { libraryOn } from "../../../src/gateway/port/library.ts";
import { NodePort } from "../../../src/gateway/port/node-port.ts";
import type { Volume } from "../../../src/lab/disk/volume.ts";
import { LAB_WINDOW } from "../../../src/lab/oracles/compaction.ts";
import { Trace } from "../../../src/lab/trace.ts";
import { Host } from "../../../src/lab/world/host.ts";
import { genesisOf } from "../../../src/lab/world/member.ts";
import { MemberDisk } from "../../../src/lab/world/member-disk.ts";
import { observeStorage } from "../../../src/lab/world/observed-storage.ts";
import { Scheduler } from "../../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../../../src/lab/world/simulated-network.ts";
import type { NodeOptions } from "../../../src/node/runtime/base/node-options.ts";
import { KvdNode } from "../../../src/node/runtime/node.ts";
import type { InitialIdentity } from "../../../src/node/storage/format/identity-record.ts";
import { keysOf, newToken, type Token, verifierOf } from "../../../src/system/io/principal-token.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { MemoryStream } from "./memory-stream.ts";

const crypto = new SystemCrypto();
const AMPLE_SPACE = { freeBytes: 2 ** 40, totalBytes: 2 ** 41, logFileBytes: 0 };
const LONG = { slots: 100_000, bytes: Number.POSITIVE_INFINITY };

function fail(...reasons: readonly unknown[]): never {
  throw new Error(reasons.join(": "));
}

export function credentialsOf(token: Token): Credentials {
  const { verifier, pair } = keysOf(token);
  return { kind: "principal", id: token.id, secret: verifier, pair };
}

/** Three nodes in virtual time, each with keys of its own, and the client of their first admin. */
export class KeyedCluster {
  readonly #scheduler = new Scheduler();
  readonly #random = new SeededRandom(1);
  readonly #trace = new Trace(crypto, () => this.#scheduler.nowMs);
  readonly #network = new SimulatedNetwork(
    { scheduler: this.#scheduler, trace: this.#trace, random: this.#random.fork() },
    CALM,
  );
  readonly #options: Partial<NodeOptions>;
  readonly #isPlain: boolean;
  #hosts: Host[] = [];
  readonly #starts: ((ip?: string) => void)[] = [];
  #sockets = 0;
  /** If given, members have their names as host names, and resolve them here. */
  readonly #lookup: Lookup | undefined;
  readonly endpoints: readonly Address[] = genesisOf(3, false).members.map(({ address }) => address);
  readonly clusterKey = this.#random.bytes(32);
  /** For each node, the end of the stream that its etcd listener would hold. */
  readonly gatewayStreams: MemoryStream[] = [];
  /** The length of each reliable message over the network. */
  readonly sent: number[] = [];
  readonly nodes: KvdNode[] = [];
  /** The events that the nodes have logged. */
  readonly events: string[] = [];
  readonly adminToken = newToken("admin");
  readonly admin: Client;

  /** With `isPlain` the nodes have no keys after all. */
  constructor(
    options: Partial<NodeOptions> = {},
    { isPlain = false, lookup }: { isPlain?: boolean; lookup?: Lookup } = {},
  ) {
    this.#lookup = lookup;
    this.#isPlain = isPlain;
    this.#options = options;
    this.found(this.adminToken);
    this.admin = this.client(isPlain ? {} : { credentials: credentialsOf(this.adminToken) });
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
    for (const host of this.#hosts) host.kill();
    const plain = genesisOf(3, false);
    const pairs = plain.members.map(() => crypto.keyPair(this.#random.bytes(32)));
    const pairAt = (index: number) => present(pairs[index], "each member has a pair");
    const members = plain.members.map((member, index) => ({
      ...member,
      ...(this.#lookup && { address: { ...member.address, host: member.name } }),
      key: pairAt(index).publicKey,
    }));
    const cluster = {
      clusterId: this.#random.bytes(32),
      genesis: this.#isPlain ? plain : { ...plain, members },
    };
    const firstAdmin = { id: admin.id, verifier: verifierOf(admin) };
    this.#hosts = plain.members.map(({ id, name, address }, index) => {
      const host = this.#host(name);
      // A restored cluster takes its revisions from the clock.
      if (volumeOf) host.jumpWallClock(1.7e12 + this.#scheduler.nowMs - host.wallMs());
      const identity = { ...cluster, node: id, incarnation: this.#random.bytes(16) };
      const disk = new MemberDisk(identity, {
        host,
        trace: this.#trace,
        random: this.#random,
        crypto,
        pass: () => undefined,
        scheduler: this.#scheduler,
      });
      const space = { reserveBytes: undefined, quotaBytes: undefined };
      const options = {
        version: "test",
        history: LAB_WINDOW,
        space,
        tail: LONG,
        snapshotPeriod: LONG,
        ...this.#options,
      };
      const gatewayStream = new MemoryStream(host);
      this.gatewayStreams[index] = gatewayStream.other;
      const start = (ip = address.host): void =>
        host.start(() =>
          disk.open((storage) => {
            // A restart compares the disk with its record, which knows nothing of a filled disk.
            const observer = { record: disk.record, pass() {}, onLearned() {}, mayBeDamaged: () => false };
            if (volumeOf === undefined) observeStorage(storage, observer);
            this.nodes[index] = new KvdNode(options, {
              ...this.#seams(host, { ...address, host: ip }),
              storage,
              gatewayStream,
              keys: this.#isPlain
                ? undefined
                : {
                    pairs: [pairAt(index)],
                    clusterKeys: [this.clusterKey],
                    founder: installsAdmin() ? firstAdmin : undefined,
                  },
              log: (_level, event) => this.events.push(event),
              isSameHost: () => false,
              disk: () => AMPLE_SPACE,
              retire: fail,
              quarantine: fail,
            });
            this.nodes[index].start();
          }, fail),
        );
      this.#starts[index] = start;
      if (volumeOf === undefined) start();
      else
        void volumeOf(identity)
          .then((volume) => disk.replace({ volume }))
          .then(() => start());
      return host;
    });
  }

  setClocks(wallMs: number): void {
    for (const host of this.#hosts) host.jumpWallClock(wallMs - host.wallMs());
  }

  kill(index: number): void {
    present(this.#hosts[index], "the node exists").kill();
  }

  /** Starts a node that was killed, optionally at another IP address. */
  start(index: number, ip?: string): void {
    present(this.#starts[index], "the node exists")(ip);
  }

  /** A machine and a socket for a client. */
  seams(): ClientSystem {
    const host = this.#host("client");
    host.start(() => undefined);
    return this.#seams(host, { host: "10.0.1.1", port: 10_000 + this.#sockets++ });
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
    return isSettled ? call : fail("the call has not ended");
  }

  /** "done", or the code with which the call fails. */
  codeOf(call: Promise<unknown>): Promise<string> {
    return this.ended(call).then(
      () => "done",
      (error: unknown) => (error instanceof KvdError ? error.failure.code : String(error)),
    );
  }

  #host(name: string): Host {
    const random = this.#random.fork();
    return new Host({
      name,
      random,
      scheduler: this.#scheduler,
      clockRate: 1,
      usesPromises: () => name === "client",
      onKilled: fail,
    });
  }

  #seams(host: Host, local: Address): ClientSystem {
    return {
      network: this.#network.open({ host, local }),
      openTransport: (options, deps) => {
        const endpoint = new Endpoint(options, deps);
        const send = endpoint.sendMessage.bind(endpoint);
        endpoint.sendMessage = (link, payload, ...rest) => {
          this.sent.push(payload.length);
          return send(link, payload, ...rest);
        };
        return endpoint;
      },
      ...(this.#lookup && { lookup: this.#lookup }),
      clock: host,
      timers: host,
      random: this.#random.fork(),
      crypto,
    };
  }
}

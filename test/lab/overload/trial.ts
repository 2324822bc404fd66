import type { Client } from "../../../src/client/client.ts";
import type { Requester, RequestOptions } from "../../../src/client/options.ts";
import type { TransportFactory } from "../../../src/core/transport/service.ts";
import { decodeReply, encodeReply } from "../../../src/core/wire/client-codec.ts";
import { failureOfTrial } from "../../../src/lab/bootstrap-trial.ts";
import { credentialsOf, FIRST_ADMIN, openEndpoint } from "../../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import type { SeededRun } from "../../../src/lab/world/scheduler.ts";
import { watchedTransport } from "../../../src/lab/world/watched-transport.ts";
import { failureOf, SlowCluster, type SlowGateway } from "../../framework/simulation/slow-cluster.ts";
import { OverloadOracle } from "./oracle.ts";

/**
 * The source of the burst: one gateway's callers, all arriving at once, or many clients. 0.3.0 clients retry unanswered
 * requests quickly. Each client stays within its own window, so only the node can throttle them. Seeds cycle through these.
 */
export const BURSTS = [
  { from: "front", of: "puts", calls: 600 },
  { from: "clients", of: "ranges", calls: 160 },
  { from: "clients", of: "puts", calls: 280 },
  { from: "front", of: "ranges", calls: 300 },
  { from: "old clients", of: "puts", calls: 64 },
] as const;

const CALLS_PER_CLIENT = 8;
const CALM_CALLS = 8;
const TIMEOUT_MS = 3_000;
const VALUE = new Uint8Array(32_000);
const HOG = "hog";
const BYSTANDER = "bystander";
/** In virtual ms. The rate of a burst counts only after its `onset`, in which the nodes receive all its first requests. */
const PHASES = { bootstrap: 2_000, calm: 1_000, onset: 2_000, burst: 4_000, draining: 750, quiet: 3_000 };
const BYSTANDER_PAUSE_MS = 200;
const LEASE_MS = 2_000;

/** Overloads a cluster while other clients continue their normal workload. */
export class OverloadTrial {
  readonly #run: SeededRun;
  readonly #oracle = new OverloadOracle();
  readonly #cluster: SlowCluster;
  readonly #burst: (typeof BURSTS)[number];
  /** The gateway's connection that sends the burst. */
  readonly #busy = {};
  readonly #aborts: AbortController[] = [];
  /** Stops all of the trial's loops. */
  #isOver = false;
  #gateway: SlowGateway | undefined;

  constructor(run: SeededRun) {
    this.#run = run;
    this.#burst = BURSTS[(run.seed - 1) % BURSTS.length] ?? BURSTS[0];
    this.#cluster = new SlowCluster(run, { onStep: (node, step) => this.#oracle.onStep(node, step) });
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#story()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "overload", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const { host, members, random } = this.#cluster;
    const { from, calls } = this.#burst;
    const oracle = this.#oracle;
    const alarms = () => members.flatMap((member) => member.status()?.alarms ?? []);
    await this.#found();
    // Clients retry soonest when connected to a forwarding node.
    const member = random.pick(members.filter(({ isServing }) => from !== "old clients" || !isServing));
    if (from === "front") this.#gateway = this.#cluster.gateway(member);
    const first = this.#gateway?.client ?? this.#hog(member);
    await this.#startBystanders(first, member);
    this.#startCalls(first, CALM_CALLS);
    const calmRate = await this.#rateOver(PHASES.calm);

    if (from === "front") this.#startCalls(first, calls - CALM_CALLS);
    else await this.#startClients(member, calls - CALM_CALLS);
    await host.sleep(from === "front" ? PHASES.onset : PHASES.onset / 2);
    oracle.judgeBurst(calmRate, await this.#rateOver(PHASES.burst));
    oracle.judgeAlarms(alarms(), HOG);

    this.#isOver = true;
    for (const abort of this.#aborts) abort.abort();
    await host.sleep(PHASES.draining);
    // A 0.3.0 client does not notify the node when a request is abandoned.
    oracle.isDeserted = from !== "old clients";
    await host.sleep(PHASES.quiet);
    if (oracle.isDeserted) oracle.judgeAlarms(alarms(), undefined);
  }

  async #startClients(member: Member, calls: number): Promise<void> {
    const { host, random } = this.#cluster;
    for (let begun = 0; begun < calls; begun += CALLS_PER_CLIENT) {
      this.#startCalls(this.#hog(member), CALLS_PER_CLIENT);
      await host.sleep(random.fraction() * (PHASES.onset / this.#burst.calls) * CALLS_PER_CLIENT);
    }
  }

  /** Makes a request as the overloading client, through the gateway if the burst comes from there. */
  #serve(route: string, call: () => Promise<unknown>): Promise<unknown> {
    return this.#gateway?.serve(route, call) ?? call();
  }

  async #found(): Promise<void> {
    const cluster = this.#cluster;
    const firstAdmin = cluster.client(FIRST_ADMIN, [cluster.random.pick(cluster.members)]);
    await cluster.host.sleep(PHASES.bootstrap);
    for (const id of [HOG, BYSTANDER])
      await firstAdmin.createPrincipal(id, {
        role: "read-write",
        verifier: credentialsOf(id, this.#run.crypto).secret,
      });
    await firstAdmin.put("large", VALUE);
    await cluster.host.sleep(BYSTANDER_PAUSE_MS);
    firstAdmin.close();
    this.#oracle.isLed = true;
  }

  #hog(member: Member): Client {
    const isOld = this.#burst.from === "old clients";
    return this.#cluster.client(
      HOG,
      [member],
      isOld ? openOld : watchedTransport(openEndpoint, this.#oracle.watcher()),
    );
  }

  /** `hog` is a client that takes part in the burst. */
  async #startBystanders(hog: Client, member: Member): Promise<void> {
    const other = this.#cluster.client(BYSTANDER, [member]);
    const sibling = this.#burst.from === "front" ? hog : this.#cluster.client(HOG, [member]);
    const quiet = {};
    const on = (connection: object) => ({ requester: { sender: HOG, connection, isOver: false } });
    const { leaseId } = await hog.grantLease({ ttlMs: LEASE_MS });
    this.#probe("renewals never wait behind data", () =>
      this.#serve("renew", () => hog.keepLeaseAlive(leaseId, on(this.#busy))),
    );
    this.#probe("checks of health never wait behind data", () =>
      this.#serve("health", () => hog.floor(on(this.#busy))),
    );
    this.#probe("principals share a node fairly", () =>
      Promise.all([other.put("small", "v"), other.get("small")]),
    );
    this.#probe("connections share a node fairly", () =>
      this.#serve("get", () => sibling.get("small", on(quiet))),
    );
  }

  /** Each request through the gateway has its own requester. */
  #newRequester(): Requester {
    const trial = this;
    return {
      sender: HOG,
      connection: this.#busy,
      get isOver() {
        return trial.#isOver;
      },
    };
  }

  #probe(rule: string, call: () => Promise<unknown>): void {
    const { host } = this.#cluster;
    this.#repeat(async () => {
      const startMs = host.nowMs();
      const failure = await failureOf(call());
      this.#oracle.onBystander(rule, host.nowMs() - startMs, failure);
      await host.sleep(BYSTANDER_PAUSE_MS);
    });
  }

  /** Each caller sends its next request as soon as the previous one succeeds or fails. */
  #startCalls(client: Client, count: number): void {
    for (let index = 0; index < count; index++) {
      const abort = new AbortController();
      this.#aborts.push(abort);
      const call = () => {
        const caller =
          this.#burst.from === "front" ? { requester: this.#newRequester() } : { signal: abort.signal };
        const options: RequestOptions = { ...caller, timeoutMs: TIMEOUT_MS };
        return this.#burst.of === "puts"
          ? client.put("large", VALUE, options)
          : client.range({ ...options, prefix: "large" });
      };
      this.#repeat(async () => this.#oracle.onEnded(await failureOf(this.#serve("burst", call))));
    }
  }

  #repeat(step: () => Promise<void>): void {
    this.#cluster.repeat(step, () => this.#isOver);
  }

  async #rateOver(ms: number): Promise<number> {
    const before = this.#oracle.served;
    await this.#cluster.host.sleep(ms);
    return ((this.#oracle.served - before) * 1000) / ms;
  }
}

/** Hides the node's pending requests from a client, so that it retries them. */
const openOld: TransportFactory = (options, services) => {
  const { handler } = services;
  const onPayload = handler.onPayload.bind(handler);
  handler.onPayload = (link, payload) => {
    const reply = decodeReply(payload);
    const isPong = typeof reply !== "string" && reply.body.kind === "pong";
    onPayload(link, isPong ? encodeReply({ ...reply, body: { kind: "pong" } }) : payload);
  };
  return openEndpoint(options, services);
};

import { present } from "../base/assert.ts";
import { toHex } from "../base/bytes.ts";
import { GROUP_ZERO, type Slot } from "../base/ids.ts";
import type { Crypto } from "../base/seams.ts";
import type { Step } from "../node/trace/step.ts";
import type { Membership } from "../paxos/membership.ts";
import { Endpoint } from "../transport/endpoint.ts";
import type { TransportFactory } from "../transport/service.ts";
import { FoundingTrial } from "./founding-trial.ts";
import { CallLog } from "./oracles/call-log.ts";
import { ClusterOracle } from "./oracles/cluster-oracle.ts";
import { Deliveries } from "./oracles/deliveries.ts";
import { History } from "./oracles/history.ts";
import { judgeCalls, judgeHistory } from "./oracles/judgement.ts";
import { SlotOracle } from "./oracles/slot-oracle.ts";
import { SnapshotOracle } from "./oracles/snapshot-oracle.ts";
import { demand, Violation, violatedBy } from "./oracles/violation.ts";
import { Trace, type TraceObserver } from "./trace.ts";
import { Clients } from "./workload/clients.ts";
import { LEASE_TTL_MS, TTL_MS } from "./workload/drawn-change.ts";
import { encryptedTransports } from "./world/encrypted-transport.ts";
import { genesisOf, Member, withJoiners } from "./world/member.ts";
import { Nemesis } from "./world/nemesis.ts";
import { PlainTransport } from "./world/plain-transport.ts";
import { Scheduler } from "./world/scheduler.ts";
import { SeededRandom } from "./world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "./world/simulated-network.ts";
import { drawPlan, type Fault, keepingOf, type RunSize, type SwarmPlan } from "./world/swarm-plan.ts";

/** How often the status of every member is checked. */
const INSPECT_EVERY_MS = 250;
/** How often a wait checks its condition. */
const POLL_MS = 10;
/** Once the faults are over, a leader must serve and every request be answered within this time. */
const SERVICE_MS_MAX = 12_000;
/** How long the clients go on as before, once the faults are over. */
const CALM_MS = 1000;
/** How long the clients may go on in the calm until enough requests are answered. */
const CATCH_UP_MS_MAX = 120_000;
/**
 * Once no requests come any more, everything with a time to live ends within LIFETIME_MS_MAX by the slowest
 * clock, plus ENDING_MS_MAX for the slot that ends the last of it.
 */
const LIFETIME_MS_MAX = Math.max(...TTL_MS, ...LEASE_TTL_MS);
const ENDING_MS_MAX = 1000;
/** After that all members must hold the same state, also on disk, within this time. */
const CONVERGENCE_MS_MAX = 30_000;

/** The leader's leases that an operator sets, and the longest time until the next change. */
const LEADER_LEASES_MS = [0, 150, 250, 250, 250, 300] as const;
const LEASE_STAYS_MS_MAX = 8000;

/** The largest share by which a leader slows cluster time down so that it meets its wall clock. */
const SLEW_MAX = 0.01;

/** Expected alarm: a new cluster waits for a founder that is down. */
const UNFOUNDED = /^nothing is served: this disk knows of no founded cluster/;
/** Expected alarm of a member whose state was damaged on purpose. */
const STATE_LOST = /^the state is lost/;
/**
 * Expected alarm: a hello that was under way while its sender was killed and started again looks like one
 * from a copied disk.
 */
const STALE_HELLO = /^refused: \S+ has started \d+ times before, this is an old copy of its disk: kvadm /;

/** How members and clients open their transports in a world of this kind. */
function transportsOf(
  kind: SwarmPlan["transport"],
  crypto: Crypto,
): Readonly<Record<"member" | "client", TransportFactory>> {
  if (kind === "encrypted") return encryptedTransports(crypto);
  const open: TransportFactory = (options, deps) =>
    kind === "plain" ? new PlainTransport(options, deps) : new Endpoint(options, deps);
  return { member: open, client: open };
}

/** Defaults for a small run, which need not show that enough has happened. */
const NOTHING: Omit<RunSize, "faultsForMs"> = { virtualMsMin: 0, answersMin: 1, faultKindsMin: 0 };

export interface SimulationOptions extends Partial<RunSize> {
  readonly faultsForMs: number;
  readonly seed: number;
  readonly crypto: Crypto;
  /** Resolves once no promise has anything left to do: after one turn of the real event loop. */
  readonly settle: () => Promise<void>;
  /** Kinds of fault to leave out of the seed's plan. */
  readonly without?: readonly Fault[];
  readonly observer?: SimulationObserver;
}

/** Observes a run while it goes on, and must not change anything. Times are in virtual ms. */
export interface SimulationObserver extends TraceObserver {
  /** Called before anything happens, with the names of the members, whose numbers are 1, 2, ... */
  readonly onBegin?: (members: readonly string[]) => void;
  readonly onStep: (atMs: number, node: string, step: Step) => void;
}

/** The result of one seed. */
export interface SimulationResult {
  readonly seed: number;
  readonly plan: SwarmPlan;
  /** Covers every event and every byte sent: two runs of one seed have the same digest. */
  readonly digest: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly slots: number;
  readonly acknowledgedWrites: number;
  readonly unknownWrites: number;
  readonly reads: number;
  /** Requests of every kind that got an answer. */
  readonly answered: number;
  /**
   * How often each thing happened: `fault:KIND` for faults, `message:KIND`, `request:KIND` and `reply:KIND`
   * for payloads received, and the kind itself for each line of the transcript.
   */
  readonly counts: ReadonlyMap<string, number>;
  /** The name of the rule that was broken; undefined when none was. */
  readonly violated: string | undefined;
  /** The error and a transcript; undefined when nothing was broken. */
  readonly failure: string | undefined;
}

/** Runs one seed: a cluster and its clients under faults, and then a time in which they must recover. */
export function simulate(options: SimulationOptions): Promise<SimulationResult> {
  return new Simulation(options).run();
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #size: RunSize;
  readonly #random: SeededRandom;
  readonly #plan: SwarmPlan;
  readonly #scheduler = new Scheduler();
  readonly #trace: Trace;
  readonly #network: SimulatedNetwork;
  readonly #slots: SlotOracle;
  readonly #cluster: ClusterOracle;
  readonly #deliveries: Deliveries;
  readonly #snapshots = new SnapshotOracle();
  readonly #history: History;
  readonly #calls = new CallLog();
  readonly #members: readonly Member[];
  readonly #clients: Clients;
  readonly #nemesis: Nemesis;
  /** The virtual time at which the faults ended; 0 until then. */
  #healedMs = 0;
  #failure: unknown;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#size = { ...NOTHING, ...options };
    const plan = drawPlan(this.#random.fork(), options.faultsForMs, options.without);
    this.#plan = plan;
    this.#trace = new Trace(options.crypto, () => this.#scheduler.nowMs, options.observer);
    const deps = { scheduler: this.#scheduler, random: this.#random.fork(), trace: this.#trace };
    this.#network = new SimulatedNetwork(deps, plan.weather);
    this.#history = new History(() => this.#scheduler.nowMs);
    this.#slots = new SlotOracle(options.crypto, () => this.#members.map(({ storage }) => storage.lastOwn));
    const genesis = genesisOf(plan.members, plan.isOneHost, plan.learners);
    const everybody = withJoiners(genesis, plan.joiners, plan.isOneHost);
    this.#deliveries = new Deliveries({
      crypto: options.crypto,
      nowMs: () => this.#scheduler.nowMs,
      members: everybody.members.map(({ address }) => address),
    });
    this.#members = this.#makeMembers(everybody, genesis);
    this.#cluster = this.#makeClusterOracle(genesis);
    this.#clients = this.#makeClients();
    this.#nemesis = new Nemesis({
      ...deps,
      random: this.#random.fork(),
      network: this.#network,
      plan,
      members: this.#members,
      clients: this.#clients.programs,
      handOver: (to) => this.#clients.handOver(to),
      stand: (member) => this.#clients.stand(member),
    });
  }

  async run(): Promise<SimulationResult> {
    this.#options.observer?.onBegin?.(this.#members.map(({ name }) => name));
    try {
      await this.#tryFounding();
      this.#begin();
      await this.#runFor(this.#plan.faultsForMs, () => false);
      this.#heal();
      await this.#goOn();
      await this.#recover();
      await this.#outlive();
      await this.#converge();
      await this.#runFor(this.#size.virtualMsMin - this.#scheduler.nowMs, () => false);
      this.#judge();
    } catch (thrown) {
      this.#failure ??= thrown;
    }
    if (this.#failure !== undefined) {
      const detail = this.#failure instanceof Error ? this.#failure.message : String(this.#failure);
      this.#options.observer?.onEvent({ atMs: this.#scheduler.nowMs, who: "lab", kind: "violation", detail });
    }
    return this.#result();
  }

  /**
   * Tests the founding on a cluster of its own. In the main cluster a disk is wiped only once the others know
   * its member.
   */
  async #tryFounding(): Promise<void> {
    const { seed, crypto, settle } = this.#options;
    const { digest, isFounded, wiped } = await new FoundingTrial({ seed, crypto, settle }).run();
    this.#trace.add("lab", isFounded ? "founded" : "unfounded", `${digest}, with ${wiped} wiped`);
  }

  #makeMembers(everybody: Membership, genesis: Membership): readonly Member[] {
    const { crypto } = this.#options;
    const clusterId = this.#random.bytes(32);
    const transports = transportsOf(this.#plan.transport, crypto);
    return everybody.members.map(({ address }, index) => {
      const member = new Member(index, everybody, clusterId, {
        genesis,
        scheduler: this.#scheduler,
        network: this.#network,
        trace: this.#trace,
        crypto,
        oracle: this.#slots,
        random: this.#random.fork(),
        openTransport: this.#deliveries.tap(transports.member, address),
        clockRate: this.#plan.clockRates[index] ?? 1,
        keeping: keepingOf(this.#plan),
        onDown: (down) => this.#nemesis.onDown(down),
        onCrash: () => {
          this.#cluster.onDeath(index);
          this.#deliveries.onDeath(address);
        },
        onStep: (name, step) => {
          this.#options.observer?.onStep(this.#scheduler.nowMs, name, step);
          this.#cluster.onStep(index, step);
          if (step.effects.notices.some(({ kind }) => kind === "membership-settled")) this.#dismiss();
        },
        fail: (error) => this.#fail(error),
      });
      member.storage.pace = this.#plan.pace;
      return member;
    });
  }

  /**
   * Lets removed members end. Half of their machines are taken away soon, because the cluster must not need
   * them any more.
   */
  #dismiss(): void {
    for (const member of this.#members) {
      if (member.isDismissed || !this.#cluster.isRemoved(member.id)) continue;
      this.#trace.add(member.name, "dismissed");
      this.#trace.count("change:removed");
      member.dismiss();
      if (this.#random.isLucky(0.5)) this.#scheduler.after(this.#random.below(300), () => member.scrap());
    }
  }

  #makeClusterOracle(genesis: Membership): ClusterOracle {
    return new ClusterOracle({
      genesis,
      names: this.#members.map(({ name }) => name),
      diskOf: (index) => present(this.#members[index], `there is a member ${index}`).storage.lastOwn,
      clockRates: this.#plan.clockRates,
      trueMs: () => this.#scheduler.nowMs,
      nowMs: () => this.#scheduler.nowMs + this.#leaptMs(),
      clocks: () => new Map(this.#members.map(({ name, host }) => [name, host.nowMs()])),
      onEnded: (ended) => {
        this.#trace.count("operation:ended");
        this.#calls.onEnded(ended);
      },
    });
  }

  /**
   * The most by which any clock may be ahead, in virtual ms. On the slowest clock a leap is worth most
   * virtual time.
   */
  #leaptMs(): number {
    const leaptMs = this.#members.reduce((sum, { host }) => sum + host.leaptMs, 0);
    return leaptMs / Math.min(...this.#plan.clockRates, 1);
  }

  #makeClients(): Clients {
    const { isOneHost, workload, transport } = this.#plan;
    return new Clients({
      scheduler: this.#scheduler,
      network: this.#network,
      random: this.#random.fork(),
      trace: this.#trace,
      crypto: this.#options.crypto,
      openTransport: transportsOf(transport, this.#options.crypto).client,
      listener: this.#cluster.clients,
      history: this.#history,
      snapshots: this.#snapshots,
      calls: this.#calls,
      watching: (prefix) => this.#cluster.watching(prefix),
      workload,
      members: this.#members.map(({ address }) => address),
      present: () => this.#remaining.map(({ address }) => address),
      isOneHost,
      fail: (error) => this.#fail(error),
    });
  }

  #begin(): void {
    for (const member of this.#members) {
      this.#scheduler.after(this.#random.below(300), () => member.start());
    }
    if (this.#plan.faults.includes("drift")) this.#trace.count("fault:drift");
    this.#clients.start();
    this.#inspect();
    this.#nemesis.start();
    if (this.#plan.hasLeases) this.#setLease();
  }

  /** While there are faults, an operator turns the leader's lease on and off, and changes its length. */
  #setLease(): void {
    this.#scheduler.after(this.#random.between(1000, LEASE_STAYS_MS_MAX), () => {
      if (this.#healedMs > 0) return;
      this.#clients.setLease(this.#random.pick(LEADER_LEASES_MS));
      this.#setLease();
    });
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
  }

  #inspect(): void {
    for (const member of this.#members) {
      const status = member.status();
      if (status === undefined) continue;
      this.#slots.onStatus(status);
      this.#cluster.onStatus(status);
    }
    this.#scheduler.after(INSPECT_EVERY_MS, () => this.#inspect());
  }

  async #runFor(ms: number, isDone: () => boolean): Promise<void> {
    const untilMs = this.#scheduler.nowMs + ms;
    for (let atMs = this.#scheduler.nowMs; atMs < untilMs && !isDone(); ) {
      atMs = Math.min(untilMs, atMs + POLL_MS);
      await this.#scheduler.run(atMs, this.#options.settle, () => this.#failure !== undefined);
      if (this.#failure !== undefined) throw this.#failure;
    }
  }

  #heal(): void {
    this.#healedMs = this.#scheduler.nowMs;
    this.#trace.add("lab", "heal");
    this.#network.weather = CALM;
    this.#nemesis.heal();
  }

  /** Lets the clients go on in the healed cluster until the run has as many answers as it needs. */
  async #goOn(): Promise<void> {
    const { answersMin } = this.#size;
    await this.#runFor(CALM_MS, () => false);
    this.#clients.hurry();
    await this.#runFor(CATCH_UP_MS_MAX, () => this.#clients.answered >= answersMin);
  }

  /** Waits until every old request is answered, and then checks that new ones are served. */
  async #recover(): Promise<void> {
    const clients = this.#clients;
    clients.stop();
    await this.#runFor(SERVICE_MS_MAX, () => clients.outstanding === 0);
    demand(
      clients.outstanding === 0,
      "I42 everybody is answered",
      () => `${clients.outstanding} requests got no answer`,
    );
    clients.confirmService();
    await this.#runFor(SERVICE_MS_MAX, () => clients.outstanding === 0);
    demand(
      clients.outstanding === 0,
      "I42 a healed cluster serves",
      () => `${clients.outstanding} new requests got no answer`,
    );
    const leaders = (): number => this.#members.filter((member) => member.isServing).length;
    await this.#runFor(SERVICE_MS_MAX, () => leaders() === 1);
    demand(leaders() === 1, "I42 one leader serves", () => `${leaders()} members do`);
    clients.readAll();
    await this.#runFor(10 * SERVICE_MS_MAX, () => clients.outstanding === 0);
    demand(clients.outstanding === 0, "I42 every key can be read", () => "some reads got no answer");
  }

  /** Checks that everything with a time to live ends in time, even in an idle cluster (I25). */
  async #outlive(): Promise<void> {
    const rateMin = Math.min(...this.#plan.clockRates) * (1 - SLEW_MAX);
    await this.#runFor(LIFETIME_MS_MAX / rateMin + ENDING_MS_MAX, () => this.#cluster.hasEnded);
    await this.#runFor(SERVICE_MS_MAX, () => this.#clients.areToldAll);
    demand(this.#clients.areToldAll, "I42 watchers are told of everything", () => "a watcher lacks events");
    demand(
      this.#cluster.hasEnded,
      "I25 what has a time ends",
      () => "something stays for longer than its time to live",
    );
  }

  /**
   * Waits until all members have everything that is chosen by now on disk, and checks that their states are
   * equal.
   */
  async #converge(): Promise<void> {
    // The leader still adds slots that let old changes be forgotten. The states need not reach that moving
    // end at once.
    const target = Math.max(...this.#remaining.map((member) => member.status()?.chosen ?? 1));
    await this.#runFor(CONVERGENCE_MS_MAX, () => this.#isConverged(target));
    demand(this.#isConverged(target), "I42 all members reach one state", () =>
      this.#members
        .map((member) => {
          const status = member.status();
          return `${member.name} ${status?.role} ${status?.stateDurable}/${status?.applied}/${status?.chosen}, ${status?.damaged} damaged`;
        })
        .join("; "),
    );
    const texts = new Map<Slot, string>();
    for (const { name, disk } of this.#remaining) {
      const state = disk.state(GROUP_ZERO);
      const text = stateText(state);
      const known = texts.get(state.watermark) ?? text;
      demand(
        known === text,
        "I3 equal states on disk",
        () => `${name} has another state at watermark ${state.watermark}`,
      );
      texts.set(state.watermark, known);
    }
  }

  /** The members that have joined and have not ended for good. */
  get #remaining(): readonly Member[] {
    return this.#members.filter(({ id, isLost, isDismissed }) => {
      return !isLost && !isDismissed && this.#cluster.hasJoined(id);
    });
  }

  /** Whether all members agree, and their states on disk hold every slot below `target`. */
  #isConverged(target: number): boolean {
    // A member whose disk was replaced has to notice that first.
    if (this.#remaining.some(({ storage }) => storage.isReplaced)) return false;
    const all = this.#remaining.map((member) => member.status());
    const first = all[0];
    return all.every(
      (status) =>
        status !== undefined &&
        first !== undefined &&
        status.damaged === 0 &&
        status.applied === status.chosen &&
        status.chosen === first.chosen &&
        status.stateDurable >= target,
    );
  }

  /** Checks the rules that need the whole history. */
  #judge(): void {
    judgeHistory(this.#history, () => this.#trace.count("oracle:gave-up"));
    judgeCalls(this.#calls.calls, () => this.#trace.count("oracle:gave-up"));
    this.#snapshots.finish(this.#history);
    this.#cluster.finish();
    this.#deliveries.finish(this.#healedMs);
    const { acknowledgedWrites } = this.#history.counts;
    demand(acknowledgedWrites > 0 && this.#slots.learned > 0, "something was chosen", () => "nothing was");
    this.#judgeItself();
    for (const member of this.#members) {
      const alarm = [...member.alarms].find(
        (text) =>
          !STALE_HELLO.test(text) &&
          !UNFOUNDED.test(text) &&
          !this.#isAboutReplaced(text) &&
          !(member.storage.isStateDamaged && STATE_LOST.test(text)),
      );
      demand(alarm === undefined, "no alarm", () => `${member.name}: ${alarm}`);
    }
  }

  /** The members that refuse a replaced disk raise an alarm about it. */
  #isAboutReplaced(alarm: string): boolean {
    return this.#members.some(({ name, storage }) => storage.isReplaced && alarm.includes(name));
  }

  /** A run in which too little happened proves nothing, so it counts as a failure of the lab itself. */
  #judgeItself(): void {
    const { answersMin, faultKindsMin } = this.#size;
    const { answered } = this.#clients;
    demand(answered >= answersMin, "the lab gets enough done", () => `${answered} answers`);
    const kinds = [...this.#trace.counts.keys()].filter((name) => name.startsWith("fault:"));
    demand(kinds.length >= faultKindsMin, "the lab makes enough go wrong", () => kinds.join(" "));
  }

  #result(): SimulationResult {
    return {
      seed: this.#options.seed,
      plan: this.#plan,
      digest: this.#trace.digest,
      events: this.#scheduler.executed,
      virtualMs: this.#scheduler.nowMs,
      slots: this.#slots.learned,
      ...this.#history.counts,
      answered: this.#clients.answered,
      counts: this.#trace.counts,
      violated: this.#failure === undefined ? undefined : violatedBy(this.#failure),
      failure: this.#failure === undefined ? undefined : this.#report(this.#failure),
    };
  }

  #report(failure: unknown): string {
    // The stack of a broken rule only points into the lab, so it is left out.
    const isRule = failure instanceof Violation;
    const text = failure instanceof Error ? `${failure.name}: ${failure.message}` : String(failure);
    const what = failure instanceof Error && !isRule ? (failure.stack ?? text) : text;
    const at = this.#scheduler.nowMs.toFixed(3);
    const plan = JSON.stringify(this.#plan);
    return [`seed ${this.#options.seed}, at ${at} ms: ${what}`, plan, ...this.#trace.lines].join("\n");
  }
}

function stateText(state: ReturnType<Member["disk"]["state"]>): string {
  const keys = state.keys.map(([key, record]) => [toHex(key), toHex(record.value), { ...record, value: 0 }]);
  const executed = [...state.executed].sort(([left], [right]) => left - right);
  const leases = [...state.leases].sort(([left], [right]) => left - right);
  const expiries = [...state.expiries].sort(([left], [right]) => (left < right ? -1 : 1));
  const principals = [...state.principals].sort(([left], [right]) => (left < right ? -1 : 1));
  const all = [state.watermark, state.meta, keys, leases, expiries, principals, executed];
  return JSON.stringify(all, (_, value: unknown) => plainOf(value));
}

/** Bytes as text, and fields in one order, because rows that went through a snapshot were built anew. */
function plainOf(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1)));
}

import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import { judgeHealth, type Verdict } from "../../src/core/health/verdict.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { ServiceOracle } from "../../src/lab/oracles/service.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { FIRST_ADMIN } from "../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../src/lab/world/member.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import { failureOf, SlowCluster } from "../framework/simulation/slow-cluster.ts";
import { DISK_FAULTS } from "./fitness-trial.ts";

const STOPS = {
  "a crash": (member) => member.kill(),
  "a power cut": (member) => member.cutPower(),
  "a graceful stop": (member) => member.stop(),
} satisfies Record<string, (member: Member) => void>;

/** The longest one-way delay between members, in ms: one data center, one continent, and the whole globe. */
const DISTANCES_MS = [0, 0, 30, 160];
/** In virtual ms. */
const PHASES = { startup: 8_000, detection: 12_000, idle: 8_000, service: 12_000, write: 500 };
/** An election and a leadership transfer may follow each other. Distant members also get a number of round trips. */
const OUTAGE_MAX = { ms: 5_000, roundTrips: 12 };
const CALL = { timeoutMs: 5_000 };
const LAG_WRITES = 150;
/** Longer than the trial, so that a node with a stalled disk stays up. */
const DISK_TIMEOUT_MS = 600_000;

/**
 * Tests the health verdict against the truth (I53). A cluster without faults must be healthy, however distant its members
 * are. The trial then damages links, disks and replicas at random, and stops members for as long as any node calls that safe.
 * Reads must continue after each stop, and so must writes unless they were refused before.
 * Odd seeds have three members, and even seeds five.
 */
export class HealthTrial {
  readonly #cluster: SlowCluster;
  readonly #client: Client;
  readonly #distanceMs: number;
  readonly #oracle: ServiceOracle;
  readonly #running: Set<Member>;
  readonly #faults: string[] = [];
  #expectsWrites = true;

  constructor(run: SeededRun) {
    const cluster = new SlowCluster(run, {
      size: run.seed % 2 === 0 ? 5 : 3,
      diskTimeoutMs: DISK_TIMEOUT_MS,
    });
    this.#cluster = cluster;
    this.#client = cluster.client(FIRST_ADMIN, cluster.members);
    this.#running = new Set(cluster.members);
    this.#distanceMs = cluster.random.pick(DISTANCES_MS);
    this.#oracle = new ServiceOracle(
      () => cluster.scheduler.nowMs,
      OUTAGE_MAX.ms + OUTAGE_MAX.roundTrips * 2 * this.#distanceMs,
    );
  }

  /** Returns how many members it stopped despite the faults. Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<number> {
    await this.#cluster.play(this.#play()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "health", this.#cluster.trace);
    });
    return this.#cluster.members.length - this.#running.size;
  }

  async #play(): Promise<void> {
    const { host, random } = this.#cluster;
    this.#spreadOut();
    await host.sleep(PHASES.startup);
    await this.#expectHealthy();
    await Promise.all([this.#work(2 * PHASES.write), this.#expectHealthy()]);
    await this.#damage();
    for (let safe = await this.#safeStops(); safe.length > 0; safe = await this.#safeStops())
      await this.#stop(random.pick(safe));
  }

  #spreadOut(): void {
    const { members, network, random } = this.#cluster;
    for (const [at, one] of members.entries())
      for (const other of members.slice(at + 1)) {
        const delayMs = random.between(this.#distanceMs / 2, this.#distanceMs);
        network.slowDown(one.name, other.name, delayMs);
        network.slowDown(other.name, one.name, delayMs);
      }
  }

  async #expectHealthy(): Promise<void> {
    const minority = this.#running.size >> 1;
    for (const { state, toleratedFailures, problems, writeOutage } of await this.#verdicts())
      demand(
        state === "healthy" && toleratedFailures === minority,
        "I53 a cluster without faults is healthy",
        () => JSON.stringify({ state, toleratedFailures, problems, writeOutage }),
      );
  }

  async #damage(): Promise<void> {
    const { host, members, random } = this.#cluster;
    const lagging = random.isLucky(0.25) ? await this.#leaveBehind(random.pick(members)) : undefined;
    const disks = random.isLucky(0.5) ? [...this.#running].filter(() => random.isLucky(0.4)) : [];
    for (const { name, storage } of disks) {
      const [fault, cause] = random.pick(Object.entries(DISK_FAULTS));
      this.#note(`${fault} at ${name}`);
      cause(storage);
    }
    // A node notices a stalled disk only when a write has been pending for seconds.
    if (disks.length > 0) await this.#work(PHASES.detection);
    const isIdle = random.isLucky(0.5);
    if (isIdle) await host.sleep(PHASES.idle);
    if (isIdle && random.isLucky(0.4)) this.#freezeDisk(random.pick([...this.#running]));
    const linksMin = this.#faults.length === 0 ? 1 : 0;
    for (let links = random.between(linksMin, 2 * members.length - 5); links > 0; links--) this.#breakLink();
    const ageMs = random.pick([0, 0, random.below(2_000), PHASES.detection]);
    await (isIdle ? host.sleep(ageMs) : this.#work(ageMs));
    if (lagging === undefined) return;
    lagging.start();
    this.#running.add(lagging);
    await host.sleep(random.below(2_000));
  }

  async #leaveBehind(member: Member): Promise<Member> {
    const { host, scheduler } = this.#cluster;
    this.#note(`lag at ${member.name}`);
    this.#running.delete(member);
    member.kill();
    for (let write = 0; write < LAG_WRITES; write++) {
      failureOf(this.#client.put(`lag/${write}`, new Uint8Array(1_000), CALL)).catch(scheduler.fail);
      await host.sleep(20);
    }
    return member;
  }

  #freezeDisk({ name, storage }: Member): void {
    this.#note(`a disk that freezes while idle at ${name}`);
    storage.stall();
  }

  #breakLink(): void {
    const { members, network, random } = this.#cluster;
    const from = random.pick(members).name;
    const to = random.pick(members.filter(({ name }) => name !== from)).name;
    const how = random.pick(["cut", "cut", "reject"] as const);
    const isOneWay = random.isLucky(0.5);
    this.#note(`${how} ${from}${isOneWay ? ">" : "<>"}${to}`);
    network[how](from, to);
    if (!isOneWay) network[how](to, from);
  }

  /** The verdict of each node, as its gateway computes it, and the one that `kvadm` computes from all nodes' own reports. */
  async #verdicts(): Promise<readonly Verdict[]> {
    const all = await Promise.all(
      [...this.#running].map(async ({ address }) =>
        present((await this.#client.operator.checkHealth(address)).health, "a node reports health"),
      ),
    );
    const reports = all.flatMap(({ reports }) => reports.slice(0, 1));
    this.#cluster.trace.add(
      "lab",
      "reports",
      reports
        .map(
          ({ name, disk, reaches, replicas }) =>
            `${name}: ${disk}, follows ${replicas[0]?.leader}, reaches ${reaches}`,
        )
        .join("; "),
    );
    return [...all, { ...present(all[0], "a node runs"), reports }].map((facts) => judgeHealth(facts));
  }

  /** The single members and the pairs that some verdict allows to stop. */
  async #safeStops(): Promise<readonly (readonly Member[])[]> {
    const verdicts = await this.#verdicts();
    this.#expectsWrites = !verdicts.some(({ writeOutage, okToStop }) => writeOutage && okToStop.length > 0);
    return [...this.#running]
      .flatMap((one, at, all) => [[one], ...all.slice(at + 1).map((other) => [one, other])])
      .filter((some) =>
        verdicts.some((verdict) => verdict.riskOfStopping(some.map(({ name }) => name)) === undefined),
      );
  }

  async #stop(members: readonly Member[]): Promise<void> {
    for (const member of members) {
      const [how, stop] = this.#cluster.random.pick(Object.entries(STOPS));
      this.#note(`${how} of ${member.name}`);
      this.#running.delete(member);
      stop(member);
    }
    this.#oracle.onFault(`${this.#faults.join(", ")}, which the verdict allowed`);
    await this.#work(PHASES.service, () => this.#oracle.check());
  }

  async #work(forMs: number, check?: () => void): Promise<void> {
    const { host, scheduler } = this.#cluster;
    for (let leftMs = forMs; leftMs > 0; leftMs -= PHASES.write) {
      this.#probe().catch(scheduler.fail);
      await host.sleep(Math.min(leftMs, PHASES.write));
      check?.();
    }
  }

  async #probe(): Promise<void> {
    const beganMs = this.#cluster.scheduler.nowMs;
    const refusal = this.#expectsWrites ? await failureOf(this.#client.put("key", "value", CALL)) : undefined;
    const failure = refusal ?? (await failureOf(this.#client.get("key", CALL)));
    if (failure === undefined) this.#oracle.onWritten(beganMs);
    else this.#cluster.trace.add("lab", "request-failed", failure.message);
  }

  #note(fault: string): void {
    this.#faults.push(fault);
    this.#cluster.trace.add("lab", "fault", fault);
  }
}

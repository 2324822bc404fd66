import type { Client } from "../../src/client/client.ts";
import { DISK_TIMEOUT_MS } from "../../src/core/base/limits.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { FIRST_ADMIN } from "../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../src/lab/world/member.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import { failureOf, SlowCluster } from "../framework/simulation/slow-cluster.ts";

const FAULTS = ["distance", "loss", "bandwidth", "processor", "disk"] as const;
type Fault = (typeof FAULTS)[number];

/** Seeds cycle through these. Those from the second to the seventh require leadership to stay. */
export const STORIES = [
  "degraded leader",
  "all degraded",
  "degraded follower",
  "flapping",
  "fault follows the lead",
  "named leader",
  "bursts",
  "low-bandwidth preferred member",
  "low-bandwidth followers",
  "freezing preferred member",
  "reads only",
] as const;

/** In virtual ms. */
const PHASES = { bootstrap: 4_000, cure: 30_000, sample: 3_000, poll: 100, request: 100, harm: 30_000 };
const VALUE = new Uint8Array(4096);
/** Ten of these a second exceed an uplink that the survey's probes fit. */
const LARGE = { value: new Uint8Array(25_000), uplinkBytesPerMsAndPeer: 200 };
const CALL = { timeoutMs: 30_000 };
const PACE = [0.5, 1.5] as const;
const BURST = { calls: 32, value: new Uint8Array(32_000) };

/** Leadership must move away from a member that slows down writes, and must stay put if a transfer cannot help (I50). */
export class LeadingTrial {
  readonly #cluster: SlowCluster;
  readonly #story: (typeof STORIES)[number];
  readonly #stayMs: number;
  readonly #client: Client;
  readonly #ballots = new Set<number>();
  readonly #starved = new Set<Member>();
  #latenciesMs: number[] = [];
  #request = (): Promise<unknown> => this.#client.put("key", VALUE, CALL);

  /** `stayMs` is how long the trial observes a leader that should not change. */
  constructor(run: SeededRun, stayMs: number) {
    this.#story = STORIES[(run.seed - 1) % STORIES.length] ?? STORIES[0];
    this.#stayMs = stayMs;
    this.#cluster = new SlowCluster(run, {
      size: run.seed % 4 === 0 ? 5 : 3,
      diskTimeoutMs: DISK_TIMEOUT_MS,
      onStep: (_, { view }) => void this.#ballots.add(view.promised),
    });
    this.#client = this.#cluster.client(FIRST_ADMIN, this.#cluster.members);
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#play()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "leading", this.#cluster.trace);
    });
  }

  async #play(): Promise<void> {
    const { host, members, random } = this.#cluster;
    this.#heal();
    await host.sleep(PHASES.bootstrap);
    if (this.#story === "reads only") this.#request = () => this.#client.get("key", CALL);
    this.#load();
    const healthyMs = await this.#medianMs();
    const fault = random.pick(FAULTS);
    const [leader, follower] = [
      await this.#leader(),
      random.pick(members.filter(({ isServing }) => !isServing)),
    ];
    switch (this.#story) {
      case "degraded leader":
        for (const each of FAULTS) await this.#expectCure(each, healthyMs);
        return;
      case "all degraded":
        this.#degrade(members, fault);
        return this.#expectStay(fault, 1);
      case "degraded follower":
        this.#degrade([follower], fault);
        return this.#expectStay(fault, 0);
      case "flapping":
        await this.#expectStay(fault, 0, () => this.#flap(leader, "distance", 600, 8_000));
        return this.#expectStay(fault, 1, () =>
          this.#flap(leader, fault, random.between(2_000, 15_000), 5_000),
        );
      case "fault follows the lead":
        return this.#expectStay("distance", 1, async () =>
          this.#flap(await this.#leader(), "distance", 500, 0),
        );
      case "named leader":
        this.#degrade([follower], "distance");
        await this.#client.operator.handOver(follower.name, CALL);
        await this.#expectStay("distance", 0);
        return this.#expectCure("disk", healthyMs);
      case "bursts":
        return this.#expectStay("load", 0, () => this.#burst());
      case "low-bandwidth preferred member":
        this.#degrade(members, "distance");
        await this.#limitUplinks([follower]);
        await this.#prefer(follower);
        return this.#expectNoHarm();
      case "low-bandwidth followers":
        await this.#limitUplinks(members.filter((member) => member !== leader));
        this.#degrade([leader], "distance", 3 + random.fraction());
        return this.#expectNoHarm();
      case "freezing preferred member":
        await this.#prefer(leader);
        return this.#expectFewReturns(leader);
      case "reads only":
        for (const each of ["loss", "distance"] as const) await this.#expectCure(each, healthyMs);
    }
  }

  async #prefer({ name }: Member): Promise<void> {
    await this.#client.operator.setLeaderPolicy({ preferred: [name] }, CALL);
  }

  async #limitUplinks(limited: readonly Member[]): Promise<void> {
    const { network, members, host } = this.#cluster;
    for (const member of limited)
      network.makeThin(member.host, LARGE.uplinkBytesPerMsAndPeer * (members.length - 1));
    this.#request = () => this.#client.put("key", LARGE.value, CALL);
    await host.sleep(PHASES.sample);
  }

  /** Leadership may go to a member that turns out to be slower, but only briefly and rarely. */
  async #expectNoHarm(): Promise<void> {
    const { host } = this.#cluster;
    const [ballots, endMs] = [this.#ballots.size, host.nowMs() + this.#stayMs];
    const beforeMs = await this.#medianMs();
    for (let goodMs = host.nowMs(); goodMs < endMs;) {
      const ms = await this.#medianMs();
      if (ms <= 2 * beforeMs) goodMs = host.nowMs();
      demand(
        host.nowMs() - goodMs < PHASES.harm,
        "I50 a harmful transfer is reverted",
        () => `requests still take ${ms} ms instead of ${beforeMs}`,
      );
    }
    const moves = this.#ballots.size - ballots;
    demand(
      moves >= 1 && moves <= 4,
      "I50 a promising transfer is tried, but rarely repeated",
      () => `${moves} new ballots`,
    );
  }

  async #expectFewReturns(member: Member): Promise<void> {
    const { host, random } = this.#cluster;
    let outages = 0;
    for (const endMs = host.nowMs() + 1.5 * this.#stayMs; host.nowMs() < endMs;) {
      if (member.isServing) outages++;
      member.host.pause();
      await host.sleep(2_500);
      member.host.resume();
      await host.sleep(random.between(7_000, 15_000));
    }
    demand(
      outages <= 2,
      "I50 a flapping member stays a follower",
      () => `${member.name} froze ${outages} times as leader`,
    );
  }

  async #expectCure(fault: Fault, healthyMs: number): Promise<void> {
    const { host } = this.#cluster;
    const [degraded, endMs] = [await this.#leader(), host.nowMs() + PHASES.cure];
    this.#degrade([degraded], fault);
    while ((await this.#leader()) === degraded && host.nowMs() < endMs) await host.sleep(PHASES.poll);
    demand(
      (await this.#leader()) !== degraded,
      "I50 a slow leader gives way",
      () => `${degraded.name} is still leader despite its ${fault}`,
    );
    await host.sleep(PHASES.sample);
    const ms = await this.#medianMs();
    demand(
      ms <= 3 * healthyMs,
      "I50 a move cures the writes",
      () => `after the ${fault}, writes take ${ms} ms instead of ${healthyMs}`,
    );
    this.#heal();
    await host.sleep(PHASES.sample);
  }

  async #expectStay(fault: string, movesMax: number, meanwhile?: () => Promise<void>): Promise<void> {
    const { host } = this.#cluster;
    const [before, endMs] = [this.#ballots.size, host.nowMs() + this.#stayMs];
    while (host.nowMs() < endMs) await (meanwhile?.() ?? host.sleep(this.#stayMs));
    const moves = this.#ballots.size - before;
    demand(
      moves <= movesMax,
      "I50 the lead stays where a move cannot help",
      () => `${moves} new ballots in scenario "${this.#story}" with ${fault}`,
    );
  }

  /** Injects the fault into all the given members with equal severity. */
  #degrade(degraded: readonly Member[], fault: Fault, degree = 1 + this.#cluster.random.fraction()): void {
    const { network, members } = this.#cluster;
    for (const member of degraded) {
      if (fault === "loss") network.makeLossy(member.host, 0.2 + 0.05 * degree);
      if (fault === "bandwidth") network.makeThin(member.host, (80 * members.length) / degree);
      if (fault === "processor") this.#starve(member);
      if (fault === "disk") member.storage.pace = [150 * degree, 450 * degree];
      for (const { name } of fault === "distance" ? members : []) {
        network.slowDown(member.name, name, 20 * degree);
        network.slowDown(name, member.name, 20 * degree);
      }
    }
  }

  /** Limits the member to 5% of the CPU time. */
  #starve(member: Member): void {
    const { host, random } = this.#cluster;
    this.#starved.add(member);
    const cycle = async (): Promise<void> => {
      member.host.pause();
      await host.sleep(random.between(180, 200));
      member.host.resume();
      await host.sleep(10);
    };
    this.#cluster.repeat(cycle, () => !this.#starved.has(member));
  }

  #heal(): void {
    this.#cluster.network.heal();
    this.#starved.clear();
    for (const { storage } of this.#cluster.members) storage.pace = PACE;
  }

  async #flap(member: Member, fault: Fault, degradedMs: number, healthyMs: number): Promise<void> {
    this.#degrade([member], fault);
    await this.#cluster.host.sleep(degradedMs);
    this.#heal();
    await this.#cluster.host.sleep(healthyMs);
  }

  async #burst(): Promise<void> {
    const { host, random } = this.#cluster;
    const endMs = host.nowMs() + random.between(8_000, 15_000);
    const put = async (): Promise<void> =>
      void (await failureOf(this.#client.put("burst", BURST.value, CALL)));
    for (let call = 0; call < BURST.calls; call++) this.#cluster.repeat(put, () => host.nowMs() >= endMs);
    await host.sleep(3 * (endMs - host.nowMs()));
  }

  #load(): void {
    const { host, scheduler } = this.#cluster;
    host.every(PHASES.request, () => {
      const [beganMs, latenciesMs] = [host.nowMs(), this.#latenciesMs];
      this.#request().then(() => latenciesMs.push(host.nowMs() - beganMs), scheduler.fail);
    });
  }

  /** Returns the length of the sample if no request completes in it. */
  async #medianMs(): Promise<number> {
    this.#latenciesMs = [];
    await this.#cluster.host.sleep(PHASES.sample);
    const sorted = this.#latenciesMs.sort((one, other) => one - other);
    return sorted[sorted.length >> 1] ?? PHASES.sample;
  }

  /** Waits for a leader. If none is elected, a write fails the trial. */
  async #leader(): Promise<Member> {
    for (; ; await this.#cluster.host.sleep(PHASES.poll)) {
      const leader = this.#cluster.members.find(({ groups }) => groups[0]?.isLeading);
      if (leader !== undefined) return leader;
    }
  }
}

import { SingleBootstrap } from "./oracles/protocol/single-bootstrap.ts";
import { demand } from "./oracles/violation.ts";
import { Trace } from "./trace.ts";
import { genesisOf, type Member } from "./world/member.ts";
import { Scheduler, type SeededRun } from "./world/scheduler.ts";
import { SeededRandom } from "./world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "./world/simulated-network.ts";
import { wiredMembers } from "./world/wiring.ts";

/** Duration of the phase in which members restart and lose their disks. Bootstrap takes a second or two. */
const TROUBLE_MS = 5_000;
/** The time allowed for the remaining members to bootstrap the cluster, or to detect that they cannot. */
const CALM_MS = 6_000;
/** The fraction of trials in which all other members are wiped while the keeper is down. */
const MAJORITY_LOST_CHANCE = 0.4;
const WIPE_CHANCE = 0.4;
const START_MS_MAX = 1_500;
const DOWN_MS_MAX = 1_000;

/** The outcome of one trial. */
export interface BootstrapTrialResult {
  readonly digest: number;
  readonly isBootstrapped: boolean;
  readonly wiped: number;
}

/**
 * Tests cluster bootstrap: members are killed, or wiped and initialized again, before they have met, while they bootstrap the
 * cluster, and afterwards. One member, the keeper, keeps its disk. One disk is enough to keep the cluster from being
 * bootstrapped twice.
 */
export class BootstrapTrial {
  readonly #options: SeededRun;
  readonly #random: SeededRandom;
  readonly #scheduler = new Scheduler();
  readonly #trace: Trace;
  readonly #bootstraps = new SingleBootstrap();
  readonly #members: readonly Member[];
  readonly #keeper: Member;
  #isKeeperAway = false;
  #wiped = 0;

  constructor(options: SeededRun) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#trace = new Trace(options.crypto, () => this.#scheduler.nowMs);
    this.#members = this.#makeMembers(this.#random.pick([2, 3, 3, 3, 5]));
    this.#keeper = this.#random.pick(this.#members);
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<BootstrapTrialResult> {
    try {
      for (const member of this.#members) this.#startWithin(member, START_MS_MAX);
      this.#planTrouble();
      await this.#scheduler.run(TROUBLE_MS, this.#options.settle);
      this.#isKeeperAway = false;
      for (const member of this.#members) member.start();
      await this.#scheduler.run(TROUBLE_MS + CALM_MS, this.#options.settle);
      const isBootstrapped = this.#bootstraps.hasBegun;
      demand(
        isBootstrapped || this.#wiped > 0,
        "I42 a cluster is founded",
        () => "no member was wiped, but the cluster was not bootstrapped",
      );
      return { digest: this.#trace.digest, isBootstrapped, wiped: this.#wiped };
    } catch (thrown) {
      throw failureOfTrial(thrown, "founding", this.#trace);
    }
  }

  #planTrouble(): void {
    const random = this.#random;
    const others = this.#members.filter((member) => member !== this.#keeper);
    for (const member of this.#members) this.#scheduler.after(random.below(TROUBLE_MS), () => member.kill());
    if (random.isLucky(MAJORITY_LOST_CHANCE)) {
      this.#scheduler.after(random.between(TROUBLE_MS / 5, TROUBLE_MS / 2), () => {
        this.#isKeeperAway = true;
        this.#keeper.kill();
        for (const member of others) this.#wipe(member);
      });
      return;
    }
    for (const member of others) {
      const untilMs = random.pick([START_MS_MAX, TROUBLE_MS]);
      if (random.isLucky(WIPE_CHANCE)) this.#scheduler.after(random.below(untilMs), () => this.#wipe(member));
    }
  }

  #wipe(member: Member): void {
    member.kill();
    member.storage.wipe();
    this.#wiped++;
    this.#trace.add(member.name, "wiped-disk");
  }

  #startWithin(member: Member, ms: number): void {
    this.#scheduler.after(this.#random.below(ms), () => {
      if (!this.#isKeeperAway || member !== this.#keeper) member.start();
    });
  }

  #makeMembers(count: number): readonly Member[] {
    const { crypto } = this.#options;
    const random = this.#random;
    const [scheduler, trace] = [this.#scheduler, this.#trace];
    const network = new SimulatedNetwork({ scheduler, random: random.fork(), trace }, CALM);
    const world = { scheduler, network, trace, crypto, random, oracle: this.#bootstraps };
    const onDown = (member: Member): void => this.#startWithin(member, DOWN_MS_MAX);
    return [...wiredMembers(genesisOf(count, false), { ...world, onDown })];
  }
}

/** Appends the tail of a trial's trace to its failure, because a seed's report covers only the main cluster. */
export function failureOfTrial(thrown: unknown, name: string, { lines }: Trace): unknown {
  if (!(thrown instanceof Error)) return thrown;
  const text = ["", `in the ${name} trial, which has its own faults and its own clock:`, ...lines].join("\n");
  return Object.assign(thrown, { stack: `${thrown.stack}${text}`, message: `${thrown.message}${text}` });
}

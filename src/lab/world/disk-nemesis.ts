import { unreachable } from "../../core/base/assert.ts";
import { ROOT_GROUP, slot } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { damageEntry, damageLog, damageState } from "./disk-damage.ts";
import type { Member } from "./member.ts";
import type { DiskCopy } from "./member-disk.ts";
import { SeededRandom } from "./seeded-random.ts";
import type { WorldContext } from "./simulated-network.ts";
import type { DiskFault, SwarmPlan } from "./swarm-plan.ts";

/** The maximum duration of a stalled commit. It is below the timeout of a process with an accurate clock. */
const STUCK_DISK_MS_MAX = 8000;
/** Longer than any process's disk timeout. */
const HANGING_DISK_MS = [18_000, 40_000] as const;
/** How often a fault that permanently stops a member is retried until the cluster's state allows it. */
const EXCHANGE_TRIES_MAX = 60;
const EXCHANGE_RETRY_MS = 200;
/** Longer than an election takes. */
const LEADER_LOST_MS_MIN = 1500;
/** Free space on a full disk: none, a few pages, enough for startup, or less than the node's reserve. */
const LEFT_BYTES = [0, 0, 30_000, 400_000, 100_000_000];
/** The same as parts of a small reserve: around the thresholds for entries, deletes, trims and writes. */
const LEFT_PARTS = [0.2, 0.3, 0.4, 0.7, 1.1];
const SMALL_RESERVES = [undefined, undefined, 256 * 1024, 2 * 1024 * 1024];
/** All disks are full for this long before the faults end. A node notices that within a second. */
const LAST_FULL_MS = 2000;
const SNAPSHOT_POINTS = ["snapshot-before", "received-chunk-before", "state-build-before"] as const;
/** The approximate number of disk modifications during startup. */
const START_CHANGES = 16;

export interface FaultContext extends WorldContext {
  readonly plan: SwarmPlan;
  readonly crypto: Crypto;
  readonly members: readonly Member[];
}

/** Gives half of the seeds with full disks a reserve that their own writes can use up. The draw changes no other seed. */
export function withSmallReserve<Plan extends SwarmPlan>(plan: Plan, seed: number): Plan {
  if (!plan.faults.includes("full-disk")) return plan;
  return { ...plan, reserveBytes: new SeededRandom(~seed).fork().pick(SMALL_RESERVES) };
}

/**
 * Injects disk faults. Only one member, the faulty one, loses durable data, because no protocol can restore a value
 * that a majority has lost.
 */
export class DiskNemesis {
  readonly #context: FaultContext;
  readonly #faulty: Member;
  #isHealing = false;
  /** Whether to flip a bit in the faulty member's log when its process exits. */
  #flipsWhenDown = false;
  /** This member must stay up until it has told the faulty member that its disk has lost data. */
  #witness: Member | undefined;

  constructor(context: FaultContext) {
    this.#context = context;
    this.#faulty = context.random.pick(context.members);
    if (context.plan.faults.includes("power-cut"))
      for (const { storage } of context.members) storage.powerCutChance = 0.5;
    // Service must recover without a restart, and any earlier fault is soon followed by a kill.
    if (context.plan.faults.includes("full-disk"))
      context.scheduler.at(context.plan.faultsForMs - LAST_FULL_MS, () => {
        for (const member of context.members) this.#fill(member, 2 * LAST_FULL_MS);
      });
  }

  /**
   * Injects a fault on the faulty member if it loses data, otherwise on `someone`. Does nothing if the fault is not
   * currently possible.
   */
  cause(fault: DiskFault, someone: Member): void {
    const { random } = this.#context;
    switch (fault) {
      case "slow-disk":
        return this.#slowDown(fault, someone, [10, 20 + random.below(300)]);
      case "stuck-disk":
        return this.#slowDown(fault, someone, [500, 1000 + random.below(STUCK_DISK_MS_MAX - 1000)]);
      case "hanging-disk":
        return this.#slowDown(fault, someone, HANGING_DISK_MS);
      case "failing-write":
        return this.#failNext(someone);
      case "full-disk":
        // Snapshots are too quick to hit a full disk by chance.
        someone.atNext.set(random.pick(SNAPSHOT_POINTS), () => this.#fill(someone));
        return this.#fill(someone);
      case "damage":
        return this.#damage();
      case "damage-state":
        if (this.#faulty.isLost) return;
        this.#occurred(fault);
        return damageState(this.#faulty.storage, random);
      case "torn-rows":
        this.#occurred(fault);
        someone.storage.next.add("power-cut");
        return someone.arm("entry-submitted", random.between(1, 5));
      case "power-cut":
        return this.#cutPower(someone);
      case "blackout":
        this.#occurred(fault);
        for (const member of this.#context.members) this.#cutPowerNow(member);
        return;
      case "flipped-bit":
      case "misdirected-write":
        return this.#tryFinal(() => this.#spoilLog(fault), 0);
      case "last-holder":
        return this.#isolateHolders();
      case "old-copy":
        return this.#keepCopy();
      case "wiped-disk":
        return this.#tryFinal(() => this.#wipe(), 0);
      default:
        return unreachable(fault);
    }
  }

  heal(): void {
    this.#isHealing = true;
    this.#flipsWhenDown = false;
    for (const member of this.#context.members) member.storage.heal(this.#context.plan.pace);
  }

  onDown(member: Member): void {
    if (member === this.#faulty && this.#flipsWhenDown) {
      this.#flipsWhenDown = false;
      damageLog(member.storage, this.#context.random);
    }
    if (member.isLost && this.#witness !== undefined) this.#witness.isSpared = false;
  }

  #occurred(fault: DiskFault): void {
    this.#context.trace.count(`fault:${fault}`);
  }

  #slowDown(fault: DiskFault, member: Member, pace: readonly [min: number, max: number]): void {
    const { trace, scheduler, plan } = this.#context;
    if (fault === "hanging-disk" && member.isSpared) return;
    this.#occurred(fault);
    trace.add(member.name, fault, `up to ${pace[1]} ms`);
    member.storage.pace = pace;
    member.storage.wasSlowed = true;
    scheduler.after(this.#drawMs(), () => {
      member.storage.pace = plan.pace;
    });
  }

  #failNext(member: Member): void {
    if (member.isSpared) return;
    this.#occurred("failing-write");
    member.storage.note("disk-fails");
    member.storage.next.add("failure");
  }

  #fill(member: Member, forMs = this.#drawMs()): void {
    if (member.isSpared) return;
    this.#occurred("full-disk");
    const { random, plan } = this.#context;
    const { reserveBytes } = plan;
    member.storage.fill(
      reserveBytes ? Math.round(reserveBytes * random.pick(LEFT_PARTS)) : random.pick(LEFT_BYTES),
    );
    this.#context.scheduler.after(forMs, () => member.storage.heal(this.#context.plan.pace));
  }

  /**
   * Whether entries may be lost now. A member that rebuilds its state needs its whole log, since the others
   * may have truncated theirs.
   */
  get #mayLoseEntries(): boolean {
    return !this.#faulty.storage.isStateDamaged && !this.#faulty.isLost;
  }

  /** Cuts power now, or kills the process during partially written work. Half of those kills are power failures. */
  #cutPower(member: Member): void {
    const { random } = this.#context;
    this.#occurred("power-cut");
    if (random.isLucky(0.3)) return this.#cutPowerNow(member);
    member.arm(random.pick(["piece-committed", "commit-unsynced"]), random.between(1, 4));
    this.#disturbRecovery(member);
  }

  #cutPowerNow(member: Member): void {
    member.cutPower();
    this.#disturbRecovery(member);
  }

  #disturbRecovery(member: Member): void {
    const { random } = this.#context;
    if (random.isLucky(0.6)) member.arm("start-recovering", random.between(1, START_CHANGES));
    if (random.isLucky(0.5)) member.arm("rollback-step", random.pick([2, 2, 3]));
  }

  /**
   * Corrupts the faulty member's log, and restarts it before a checkpoint can repair it. Most corruption misses the data that
   * startup needs, so this usually returns false and is retried.
   */
  #spoilLog(fault: "flipped-bit" | "misdirected-write"): boolean {
    const { random } = this.#context;
    const faulty = this.#faulty;
    if (faulty.status() === undefined) return false;
    this.#occurred(fault);
    const endSoon = (): undefined => void faulty.arm("entry-committed", random.pick([1, 1, 2]));
    if (fault === "misdirected-write") faulty.storage.onMisdirected = endSoon;
    else if (random.isLucky(0.2)) damageLog(faulty.storage, random);
    else this.#flipsWhenDown = true;
    if (fault === "flipped-bit") endSoon();
    return random.isLucky(0.25);
  }

  /** Corrupts a log record, whether the member is up or down. The member does not verify a record twice. */
  #damage(): void {
    const { random } = this.#context;
    if (!this.#mayLoseEntries) return;
    if (random.isLucky(0.5)) this.#faulty.kill();
    const group = random.pick(this.#faulty.disk.groups);
    const { firstKept, end } = this.#faulty.disk.log(group).summary;
    if (end <= firstKept) return;
    // The last slots matter most, since no member may have learned yet that they are chosen.
    this.#occurred("damage");
    const back = random.below(random.pick([1, 3, 50]));
    damageEntry(this.#faulty.storage, group, slot(Math.max(firstKept, end - 1 - back)), this.#context);
  }

  /**
   * Lets the leader and a minimal quorum that includes the faulty member continue without the others for a while. Then the
   * faulty member loses the entries that it has accepted but not learned, and the rest of that quorum is cut off. A candidate
   * that is elected without them must notice that entries are missing.
   */
  #isolateHolders(): void {
    const { members, network, trace, random, scheduler } = this.#context;
    const leader = members.find((member) => member.isServing);
    const faulty = this.#faulty;
    if (leader === undefined || leader === faulty || !faulty.isUp) return;
    const others = members.filter((member) => member !== leader && member !== faulty);
    const helpersCount = Math.floor(members.length / 2) - 1;
    const holders = [leader, ...others.slice(0, helpersCount)];
    const left = others.slice(helpersCount);
    trace.add("net", "last-holder", `${holders.map(({ name }) => name).join(" ")} and ${faulty.name}`);
    network.heal();
    for (const one of left) for (const other of [...holders, faulty]) this.#cut(one, other);
    scheduler.after(50 + random.below(600), () => this.#loseHolders(holders));
  }

  #loseHolders(holders: readonly Member[]): void {
    const { members, network, trace, random, scheduler } = this.#context;
    const faulty = this.#faulty;
    if (this.#isHealing || !this.#mayLoseEntries) return;
    this.#occurred("last-holder");
    network.heal();
    for (const holder of holders) {
      for (const other of members) if (!holders.includes(other)) this.#cut(holder, other);
    }
    faulty.kill();
    const { learned, end } = faulty.disk.log(ROOT_GROUP).summary;
    const from = Math.max(learned, end - random.pick([1, 2, 64]));
    for (let at = from; at < end; at++) damageEntry(faulty.storage, ROOT_GROUP, slot(at), this.#context);
    scheduler.after(random.below(50), () => faulty.start());
    scheduler.after(LEADER_LOST_MS_MIN + this.#drawMs(), () => {
      trace.add("net", "healed");
      network.heal();
    });
  }

  /** Copies the faulty member's disk, and later restores the stale copy. */
  #keepCopy(): void {
    const copy = this.#faulty.storage.copy();
    this.#context.scheduler.after(200 + this.#drawMs(), () => {
      this.#tryFinal(() => this.#putBack(copy), 0);
    });
  }

  /** A cluster that loses an initial member's disk before this can never serve, by design. The bootstrap trial covers that. */
  get #isBootstrapped(): boolean {
    return this.#context.members.some(
      (member) => member !== this.#faulty && member.disk.log(ROOT_GROUP).summary.learned > 1,
    );
  }

  #tryFinal(exchange: () => boolean, tries: number): void {
    const { scheduler } = this.#context;
    if (this.#isHealing || this.#faulty.isLost || this.#faulty.storage.isReplaced) return;
    if (tries === EXCHANGE_TRIES_MAX || (this.#isBootstrapped && exchange())) return;
    scheduler.after(EXCHANGE_RETRY_MS, () => this.#tryFinal(exchange, tries + 1));
  }

  /**
   * Restores a stale copy of the faulty member's disk. The protocol can stop such a member only through a witness: a
   * member that has received promises or votes which the copy lacks. The old copy could mislead any other member. This
   * fault therefore needs a witness, keeps it running, and connects the faulty member to it first.
   */
  #putBack(copy: DiskCopy): boolean {
    const { members, trace, plan } = this.#context;
    const faulty = this.#faulty;
    const witness = members.find(
      (member) =>
        member !== faulty &&
        member.status() !== undefined &&
        !member.host.awaitsPromises &&
        member.heardDisks.contradicts(faulty.id, copy.log),
    );
    if (witness === undefined) return false;
    this.#witness = witness;
    witness.isSpared = true;
    witness.storage.heal(plan.pace);
    faulty.onlyPeer = witness.address;
    faulty.kill();
    faulty.storage.replace(copy);
    this.#occurred("old-copy");
    trace.add(faulty.name, "old-copy", `seen by ${witness.name}`);
    return true;
  }

  /**
   * Swaps in an empty disk. The others refuse it only if they have stored the id of the previous disk, so this waits
   * until all of them have.
   */
  #wipe(): boolean {
    const { members, trace } = this.#context;
    const faulty = this.#faulty;
    const isKnown = members.every((member) => member === faulty || member.disk.peers.has(faulty.id));
    if (!isKnown) return false;
    faulty.kill();
    faulty.storage.wipe();
    this.#occurred("wiped-disk");
    trace.add(faulty.name, "wiped-disk");
    return true;
  }

  #cut(one: Member, other: Member): void {
    this.#context.network.cut(one.name, other.name);
    this.#context.network.cut(other.name, one.name);
  }

  #drawMs(): number {
    return this.#context.random.fraction() * this.#context.plan.faultMsMax;
  }
}

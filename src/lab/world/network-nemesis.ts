import { unreachable } from "../../core/base/assert.ts";
import { HEARTBEAT_MS, LEASE_MS_MAX } from "../../core/base/limits.ts";
import type { Timer } from "../../core/base/seams.ts";
import type { WorldContext } from "./simulated-network.ts";
import type { NetworkFault } from "./swarm-plan.ts";

/** The maximum time that a flapping link stays up or down. A period may be shorter or longer than a timeout. */
const FLAP_MS_MAX = 400;
const SLOW_PATH_MS_MAX = 2000;
/**
 * The extra delay per heartbeat on responses to a stranded leader, so that it never times out. Eventually they are so
 * late that the others can elect a new leader before the last one arrives.
 */
const STRAND_STEP_MS = 100;
const STRAND_DELAY_MS = 2200;
const STRAND_MS = 3300;
/** Clients read from a rejected leader once per heartbeat, for the maximum lease duration. */
const REJECTED_READS = LEASE_MS_MAX / HEARTBEAT_MS;

export interface NetworkNemesisOptions extends WorldContext {
  /** Host names. */
  readonly members: readonly string[];
  readonly clients: readonly string[];
  readonly leader: () => string;
  readonly drawMs: () => number;
  /** Called repeatedly while this member is partitioned and may still consider itself leader. */
  readonly onStranded?: (member: string) => void;
}

/**
 * Injects one network fault at a time. Each replaces the previous one, but a stranded-leader fault runs to completion.
 */
export class NetworkNemesis {
  readonly #options: NetworkNemesisOptions;
  readonly #everybody: readonly string[];
  #healing: Timer | undefined;
  /** The timer for the next step of a multi-step fault. */
  #step: Timer | undefined;
  #isStranding = false;

  constructor(options: NetworkNemesisOptions) {
    this.#options = options;
    this.#everybody = [...options.members, ...options.clients];
  }

  cause(fault: NetworkFault): void {
    if (this.#isStranding) return;
    this.heal();
    this.#isStranding = fault === "strand-leader";
    const { random, members } = this.#options;
    const sides = new Map(this.#everybody.map((name) => [name, random.isLucky(0.5)]));
    const isLeft = (name: string): boolean => sides.get(name) === true;
    switch (fault) {
      case "partition":
        this.#split(fault, isLeft, false);
        break;
      case "one-way":
        this.#split(fault, isLeft, true);
        break;
      case "isolate-leader": {
        const leader = this.#options.leader();
        const isWithLeader = (name: string): boolean =>
          name === leader || (!members.includes(name) && isLeft(name));
        this.#split(fault, isWithLeader, random.isLucky(0.3));
        break;
      }
      case "strand-leader": {
        const leader = this.#options.leader();
        const others = members.filter((name) => name !== leader);
        this.#note(fault, `${leader} | ${others.join(" ")}`);
        this.#strand(leader, others, STRAND_STEP_MS);
        break;
      }
      case "reject-leader":
        this.#reject(this.#options.leader());
        break;
      case "bridge":
        this.#bridge(isLeft);
        break;
      case "cut-clients":
        this.#note(fault, "");
        for (const client of this.#options.clients)
          this.#cut(client, random.pick(members), random.isLucky(0.5));
        break;
      case "slow-path":
        this.#onPath(fault, (from, to) =>
          this.#options.network.slowDown(from, to, random.below(SLOW_PATH_MS_MAX)),
        );
        break;
      case "clog":
        this.#onPath(fault, (from, to) => this.#options.network.clog(from, to));
        break;
      case "flap":
        this.#onPath(fault, (from, to) => this.#flap(from, to, true));
        break;
      default:
        unreachable(fault);
    }
    const forMs = this.#isStranding ? STRAND_MS : this.#options.drawMs();
    this.#healing = this.#options.scheduler.after(forMs, () => {
      this.#options.trace.add("net", "healed");
      this.heal();
    });
  }

  heal(): void {
    this.#healing?.cancel();
    this.#step?.cancel();
    this.#isStranding = false;
    this.#options.network.heal();
  }

  #note(fault: NetworkFault, detail: string): void {
    const { trace } = this.#options;
    trace.add("net", fault, detail);
    trace.count(`fault:${fault}`);
  }

  #split(fault: NetworkFault, isLeft: (name: string) => boolean, isOneWay: boolean): void {
    const left = this.#everybody.filter(isLeft);
    const right = this.#everybody.filter((name) => !isLeft(name));
    if (left.length === 0 || right.length === 0) return;
    this.#note(fault, `${left.join(" ")} | ${right.join(" ")}`);
    for (const one of left) for (const other of right) this.#cut(one, other, isOneWay);
  }

  /** A fully partitioned leader steps down before another is elected, so its lease is never tested. */
  #strand(leader: string, others: readonly string[], delayMs: number): void {
    const { network, scheduler, onStranded } = this.#options;
    const isCutOff = delayMs > STRAND_DELAY_MS;
    for (const other of others) {
      if (isCutOff) network.cut(leader, other);
      else network.slowDown(other, leader, delayMs);
    }
    if (isCutOff) onStranded?.(leader);
    const pauseMs = isCutOff ? 5 * HEARTBEAT_MS : HEARTBEAT_MS;
    this.#step = scheduler.after(pauseMs, () => this.#strand(leader, others, delayMs + STRAND_STEP_MS));
  }

  /**
   * A firewall rejects packets to a live leader, which may hold a lease. Sometimes the leader's own packets still pass, and
   * sometimes one member is spared.
   */
  #reject(leader: string): void {
    const { network, random, members } = this.#options;
    const spared = random.isLucky(0.3) ? random.pick(members) : leader;
    const others = members.filter((name) => name !== leader && name !== spared);
    const isHeard = random.isLucky(0.3);
    this.#note("reject-leader", `${leader} | ${others.join(" ")}`);
    for (const other of others) {
      network.reject(other, leader);
      if (!isHeard) network.cut(leader, other);
    }
    this.#readAt(leader, REJECTED_READS);
  }

  #readAt(leader: string, times: number): void {
    if (times === 0) return;
    this.#step = this.#options.scheduler.after(HEARTBEAT_MS, () => {
      this.#options.onStranded?.(leader);
      this.#readAt(leader, times - 1);
    });
  }

  /** Partitions the members into two sides, with one member bridging them. */
  #bridge(isLeft: (name: string) => boolean): void {
    const { random, members, network } = this.#options;
    const bridge = random.pick(members);
    this.#note("bridge", bridge);
    for (const one of members) {
      for (const other of members) {
        if (one !== bridge && other !== bridge && isLeft(one) !== isLeft(other)) network.cut(one, other);
      }
    }
  }

  /** Disrupts one direction between a member and any other host. */
  #onPath(fault: NetworkFault, disturb: (from: string, to: string) => void): void {
    const { random, members } = this.#options;
    const member = random.pick(members);
    const other = random.pick(this.#everybody.filter((name) => name !== member));
    const [from, to] = random.isLucky(0.5) ? [member, other] : [other, member];
    this.#note(fault, `${from} > ${to}`);
    disturb(from, to);
  }

  #flap(from: string, to: string, isDown: boolean): void {
    const { network, scheduler, random } = this.#options;
    if (isDown) this.#cut(from, to, false);
    else {
      network.mend(from, to);
      network.mend(to, from);
    }
    this.#step = scheduler.after(random.below(FLAP_MS_MAX), () => this.#flap(from, to, !isDown));
  }

  #cut(one: string, other: string, isOneWay: boolean): void {
    this.#options.network.cut(one, other);
    if (!isOneWay) this.#options.network.cut(other, one);
  }
}

import { present } from "../../core/base/assert.ts";
import { copyBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import type { Timer } from "../../core/base/seams.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { withLearner, without, withVote } from "../../core/paxos/membership/membership-step.ts";
import { CRASH_POINTS, type CrashPoint } from "./crash-points.ts";
import { DiskNemesis } from "./disk-nemesis.ts";
import type { Host } from "./host.ts";
import type { Member } from "./member.ts";
import { MessageNemesis, type MessageNemesisOptions } from "./message-nemesis.ts";
import { NetworkNemesis } from "./network-nemesis.ts";
import type { SeededRandom } from "./seeded-random.ts";
import { FINAL, type Incident, isIncident } from "./swarm-plan.ts";

/**
 * Frequently hit crash points. The process is killed within the first 20 hits of these, and within the first two hits
 * of any other point.
 */
const FREQUENT_POINT = /^(?:entry|learned|apply|send|commit|start-recovering)/;
/** Rarely reached crash points. They are weighted higher, so that a process that reaches one is killed there. */
const RARE_POINTS = CRASH_POINTS.filter((point) => /^(?:install|state-build|received-chunk)/.test(point));
const RARE_POINT_CHANCE = 0.3;
const WALL_JUMPS_MS = [-86_400_000, -3_600_000, -60_000, 60_000, 3_600_000, 86_400_000, 1e12];

/** A fault that permanently stops a member occurs once, in this part of the fault period. */
const FINAL_FROM = 0.4;
const FINAL_TO = 0.9;
/**
 * An absent member's downtime. It exceeds the flush interval, so that the others can truncate the log entries that it
 * is missing.
 */
const ABSENCE_MS = [6000, 15_000] as const;
/** The maximum number of kills in a restart storm, and the maximum time between them. */
const STORM_KILLS_MAX = 12;
const STORM_PAUSE_MS_MAX = 300;
/** The fraction of membership changes that add a node, if one is available, and the maximum delay before it starts. */
const JOIN_CHANCE = 0.4;
const JOIN_MS_MAX = 2000;
/** How soon a scripted incident is tried again. */
const RETRY_MS = 250;

/** A client machine, whose application may be killed. */
export interface ClientProgram {
  readonly host: Host;
  readonly kill: () => void;
  readonly start: () => void;
}

export interface NemesisOptions extends MessageNemesisOptions {
  readonly clients: readonly ClientProgram[];
  /** Requests a leadership transfer to the named member, or to the best candidate if `to` is empty. */
  readonly handOver: (to: string) => void;
  /** Makes the member campaign, even if there is a leader. */
  readonly stand: (member: Member) => void;
  /** Sends a linearizable read to this specific member. */
  readonly readAt?: (member: Member) => void;
}

/**
 * Generates a membership change: add a node, promote a learner, or remove a member. The last two voters are kept, since
 * a sole voter needs no responses and would not detect a dead link to a learner.
 */
function drawnChange(current: Membership, joining: Member | undefined, random: SeededRandom): Membership {
  const learners = current.members.filter(({ role }) => role === "learner");
  const voters = current.members.length - learners.length;
  const learner = learners[0];
  if (joining !== undefined && random.isLucky(JOIN_CHANCE)) {
    const { name, address } = joining;
    return withLearner(current, { name, address, incarnation: copyBytes(EMPTY_BYTES) });
  }
  if (learner !== undefined && random.isLucky(0.6)) return withVote(current, learner.id);
  const { id, role } = random.pick(current.members);
  // An unchanged membership is not a valid step, so the leader will refuse it.
  return role === "voter" && voters <= 2 ? current : without(current, id);
}

/** Injects the planned faults until healed. */
export class Nemesis {
  readonly #options: NemesisOptions;
  readonly #disks: DiskNemesis;
  readonly #network: NetworkNemesis;
  readonly #messages: MessageNemesis;
  readonly #incidents: readonly Incident[];
  /** The remaining incidents. Each occurs once, in any order, before any repeats. */
  #first: Incident[];
  #next: Timer | undefined;
  #isHealing = false;
  #absent: Member | undefined;
  /** While this is set, only `strike` causes incidents. */
  isHeldBack = false;

  constructor(options: NemesisOptions) {
    this.#options = options;
    const { random, plan, members, clients } = options;
    this.#incidents = plan.script
      ? []
      : plan.faults.filter(isIncident).filter((incident) => !FINAL.has(incident));
    this.#first = [...this.#incidents];
    this.#disks = new DiskNemesis({ ...options, random: random.fork() });
    this.#messages = new MessageNemesis({ ...options, random: random.fork() });
    this.#network = new NetworkNemesis({
      ...options,
      random: random.fork(),
      members: members.map(({ name }) => name),
      clients: clients.map(({ host }) => host.name),
      leader: () => this.#leader().name,
      drawMs: () => this.#drawMs(),
      onStranded: (name) => {
        for (const member of members) if (member.name === name) options.readAt?.(member);
      },
    });
  }

  start(): void {
    const { random, plan, scheduler } = this.#options;
    if (plan.script !== undefined) {
      for (const { atMs, fault, until } of plan.script.incidents)
        scheduler.at(atMs, () => this.#insist(fault, until));
      return;
    }
    for (const fault of plan.faults.filter(isIncident).filter((incident) => FINAL.has(incident))) {
      const part = FINAL_FROM + random.fraction() * (FINAL_TO - FINAL_FROM);
      scheduler.after(part * plan.faultsForMs, () => this.#cause(fault));
    }
    this.#goOn();
  }

  /** Triggers an incident now. Single-member incidents target `victim`. Returns false if the plan has none. */
  strike(victim: Member | undefined): boolean {
    if (this.#incidents.length === 0) return false;
    this.#cause(this.#pick(), victim);
    return true;
  }

  /** Simulates NAT rebinding for the client's sockets. */
  changePorts({ host }: ClientProgram): void {
    if (host.state === "down") return;
    this.#occurred("new-port");
    this.#options.trace.add(host.name, "new-port");
    this.#options.network.changePorts(host);
  }

  #insist(fault: Incident, until = `fault:${fault}`): void {
    const { trace, scheduler } = this.#options;
    if (this.#isHealing || trace.counts.has(until)) return;
    this.#cause(fault);
    scheduler.after(RETRY_MS, () => this.#insist(fault, until));
  }

  #goOn(): void {
    const { random, plan, scheduler } = this.#options;
    if (this.#incidents.length === 0) return;
    this.#next = scheduler.after(this.#pauseMs(2 * random.fraction() * plan.faultEveryMs), () => {
      if (!this.isHeldBack) this.#cause(this.#pick());
      this.#goOn();
    });
  }

  /** Clears all faults. Stopped members restart shortly. */
  heal(): void {
    this.#isHealing = true;
    this.#next?.cancel();
    this.#absent = undefined;
    const { members, clients } = this.#options;
    this.#network.heal();
    this.#messages.heal();
    this.#disks.heal();
    for (const member of members) {
      member.disarm();
      member.isAcceptorSilent = false;
      member.host.resume();
      if (!member.isUp) member.start();
    }
    for (const client of clients) {
      client.host.resume();
      client.start();
    }
  }

  /** Restarts a stopped member after a delay. */
  onDown(member: Member): void {
    this.#disks.onDown(member);
    const { random, scheduler } = this.#options;
    const afterMs = this.#isHealing || random.isLucky(0.3) ? random.below(50) : this.#drawMs();
    scheduler.after(afterMs, () => {
      if (member !== this.#absent) member.start();
    });
  }

  /**
   * Returns the time until the next incident. Each burst of incidents is followed by a pause, so that the cluster can
   * make progress.
   */
  #pauseMs(drawnMs: number): number {
    const { scheduler, plan } = this.#options;
    const { spellMs, calmMs } = plan;
    const intoMs = (scheduler.nowMs + drawnMs) % (spellMs + calmMs);
    return intoMs < spellMs ? drawnMs : drawnMs + spellMs + calmMs - intoMs;
  }

  #pick(): Incident {
    const { random, plan } = this.#options;
    const [first] = this.#first.splice(random.below(this.#first.length), 1);
    if (first !== undefined) return first;
    const weightOf = (incident: Incident): number => plan.weights[incident] ?? 1;
    let at = random.below(this.#incidents.reduce((sum, incident) => sum + weightOf(incident), 0));
    const chosen = this.#incidents.find((incident) => {
      at -= weightOf(incident);
      return at < 0;
    });
    return present(chosen, "weights add up");
  }

  #drawMs(): number {
    const { random, plan } = this.#options;
    return random.fraction() * plan.faultMsMax;
  }

  #leader(): Member {
    const { members, random } = this.#options;
    const leading = members.filter((member) => member.status()?.role === "leader");
    return random.pick(leading.length > 0 ? leading : members);
  }

  #cause(incident: Incident, victim?: Member): void {
    const { members, random, clients, handOver, stand } = this.#options;
    const someone = victim ?? (random.isLucky(0.4) ? this.#leader() : random.pick(members));
    switch (incident) {
      case "kill":
        return this.#kill(incident, [someone]);
      case "kill-leader":
        return this.#kill(incident, [this.#leader()]);
      case "kill-majority":
        return this.#kill(incident, this.#some(Math.floor(members.length / 2) + 1));
      case "kill-all":
        return this.#kill(incident, members);
      case "absence":
        return this.#sendAway(random.pick(members));
      case "restart-storm":
        return this.#storm(someone, random.between(2, STORM_KILLS_MAX));
      case "crash-point":
        for (const member of members) if (random.isLucky(0.5)) this.#arm(member, this.#drawPoint());
        return;
      case "stop":
        if (someone.stop()) this.#occurred(incident);
        return;
      case "pause":
        return this.#halt(incident, random.pick(members).host);
      case "pause-leader":
        return this.#halt(incident, this.#leader().host);
      case "suspend":
      case "leap":
        return this.#halt(incident, someone.host);
      case "silent-acceptor":
        return this.#silenceAcceptor(someone);
      case "lost-messages":
        return this.#messages.loseMessages(this.#drawMs());
      case "restart-in-flight":
        return this.#messages.restartInFlight();
      case "pause-client":
        return this.#halt(incident, random.pick(clients).host);
      case "kill-client":
        return this.#killClient(random.pick(clients));
      case "new-port":
        return this.changePorts(random.pick(clients));
      case "wall-jump":
        return this.#jumpWallClock(someone);
      case "hand-over":
        this.#occurred(incident);
        if (random.isLucky(0.3)) return stand(someone);
        return handOver(random.isLucky(0.5) ? "" : random.pick(members).name);
      case "change-members":
        return this.#changeMembers();
      case "partition":
      case "one-way":
      case "isolate-leader":
      case "strand-leader":
      case "reject-leader":
      case "bridge":
      case "cut-clients":
      case "slow-path":
      case "clog":
      case "flap":
        return this.#network.cause(incident);
      default:
        return this.#disks.cause(incident, someone);
    }
  }

  #changeMembers(): void {
    const { random, members, trace, scheduler, handOver } = this.#options;
    const leader = this.#leader();
    let nextId = 0;
    let drawnId = 0;
    const refusal = leader.changeMembership((current) => {
      nextId = current.nextNodeId;
      const next = drawnChange(current, members[nextId - 1], random);
      drawnId = next.nextNodeId;
      return next;
    });
    if (refusal === "removes-leader") handOver("");
    if (refusal !== undefined) return;
    this.#occurred("change-members");
    const joining = drawnId > nextId ? members[nextId - 1] : undefined;
    if (joining === undefined) return;
    trace.add(joining.name, "joins");
    trace.count("change:joined");
    joining.isInvited = true;
    scheduler.after(random.below(JOIN_MS_MAX), () => joining.start());
  }

  #drawPoint(): CrashPoint {
    const { random } = this.#options;
    return random.pick(random.isLucky(RARE_POINT_CHANCE) ? RARE_POINTS : CRASH_POINTS);
  }

  /**
   * Arms a crash point. For startup and shutdown points it also stops the process, since those are otherwise rarely
   * reached.
   */
  #arm(member: Member, point: CrashPoint): void {
    const { random } = this.#options;
    member.arm(point, random.between(1, FREQUENT_POINT.test(point) ? 20 : 2));
    if (point.startsWith("stop")) member.stop();
    else if (point.startsWith("start")) member.kill();
  }

  #occurred(incident: Incident): void {
    this.#options.trace.count(`fault:${incident}`);
  }

  #kill(incident: Incident, members: readonly Member[]): void {
    if (members.some((member) => member.isUp)) this.#occurred(incident);
    for (const member of members) member.kill();
  }

  #some(count: number): readonly Member[] {
    const rest = [...this.#options.members];
    return Array.from({ length: count }, () =>
      rest.splice(this.#options.random.below(rest.length), 1),
    ).flat();
  }

  /** Takes down one member at a time, so that the others keep making progress. */
  #sendAway(member: Member): void {
    if (this.#absent !== undefined || !member.isUp) return;
    const { random, scheduler } = this.#options;
    this.#absent = member;
    this.#kill("absence", [member]);
    scheduler.after(random.between(...ABSENCE_MS), () => {
      this.#absent = undefined;
      member.start();
    });
  }

  #storm(member: Member, kills: number): void {
    if (this.#isHealing || kills === 0) return;
    const { random, scheduler } = this.#options;
    this.#kill("restart-storm", [member]);
    if (!member.isUp) member.start();
    scheduler.after(random.below(STORM_PAUSE_MS_MAX), () => this.#storm(member, kills - 1));
  }

  #halt(incident: "pause" | "pause-leader" | "pause-client" | "suspend" | "leap", host: Host): void {
    if (host.state !== "running") return;
    const { trace, scheduler } = this.#options;
    const { life } = host;
    const forMs = this.#drawMs();
    this.#occurred(incident);
    trace.add(host.name, incident, `for ${forMs.toFixed(0)} ms`);
    if (incident === "suspend") host.suspend();
    else host.pause();
    scheduler.after(forMs, () => {
      if (host.life !== life) return;
      if (incident === "leap") host.leap(this.#drawMs());
      trace.add(host.name, "resumed");
      host.resume();
    });
  }

  #silenceAcceptor(member: Member): void {
    const { trace, scheduler } = this.#options;
    if (!member.isUp || member.isAcceptorSilent) return;
    this.#occurred("silent-acceptor");
    trace.add(member.name, "silent-acceptor");
    member.isAcceptorSilent = true;
    scheduler.after(this.#drawMs(), () => {
      trace.add(member.name, "acceptor-returns");
      member.isAcceptorSilent = false;
    });
  }

  #killClient(client: ClientProgram): void {
    if (client.host.state === "down") return;
    const { trace, scheduler } = this.#options;
    this.#occurred("kill-client");
    trace.add(client.host.name, "killed");
    client.kill();
    scheduler.after(this.#drawMs(), () => client.start());
  }

  /**
   * Steps a wall clock, but only after the first write is timestamped. Cluster time is initialized from a wall clock,
   * even an incorrect one.
   */
  #jumpWallClock(member: Member): void {
    const { members, random } = this.#options;
    if (!members.some((one) => (one.status()?.revision ?? 0) > 0)) return;
    this.#occurred("wall-jump");
    member.host.jumpWallClock(random.pick(WALL_JUMPS_MS));
  }
}

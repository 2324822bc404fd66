import { present, unreachable } from "../../core/base/assert.ts";
import { nodeId } from "../../core/base/ids.ts";
import type { Address } from "../../core/base/seams.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { ProtocolOracle } from "../oracles/protocol/protocol-oracle.ts";
import { SlotOracle } from "../oracles/protocol/slot-oracle.ts";
import { Violation } from "../oracles/violation.ts";
import type { SimulationObserver } from "../simulation.ts";
import { Trace } from "../trace.ts";
import { openEndpoint } from "../world/encrypted-transport.ts";
import { clientHost, type Host } from "../world/host.ts";
import type { Member } from "../world/member.ts";
import { Scheduler, type SeededRun } from "../world/scheduler.ts";
import { SeededRandom } from "../world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../world/simulated-network.ts";
import { wiredMembers } from "../world/wiring.ts";
import { type Answer, type ChiWorld, HAND_OVER_MS, TIMEOUT_MS } from "./chi-world.ts";
import { leaderAmong } from "./leader-among.ts";
import { NodeCaller } from "./node-caller.ts";
import { cutPairs } from "./partition.ts";
import type { NodeAction, Question } from "./script.ts";
import type { ScriptEvent } from "./step-events.ts";

/** How often the status of every member is checked. */
const INSPECT_EVERY_MS = 50;
const MEMBER_PORT = 7400;
const CLIENT_PORT = 9000;

/** The seed determines everything that the script does not specify: timeouts, delays, and data lost in a crash. */
export interface LabWorldOptions extends SeededRun {
  readonly members: readonly string[];
  readonly observer?: SimulationObserver | undefined;
}

/**
 * A cluster of unmodified nodes in virtual time. The network has no faults of its own, and the script's client can always
 * reach every node. When an oracle finds a violation, the call in progress rejects.
 */
export class LabWorld implements ChiWorld {
  readonly #options: LabWorldOptions;
  readonly #random: SeededRandom;
  readonly #scheduler = new Scheduler();
  readonly #trace: Trace;
  readonly #network: SimulatedNetwork;
  readonly #slots: SlotOracle;
  readonly #protocol: ProtocolOracle;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #asker: Host;
  #asked = 0;
  /** The name of the member being killed deliberately. */
  #victim: string | undefined;

  constructor(options: LabWorldOptions) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#trace = new Trace(options.crypto, () => this.#scheduler.nowMs, options.observer);
    options.observer?.onBegin?.(options.members);
    const deps = { scheduler: this.#scheduler, random: this.#random.fork(), trace: this.#trace };
    this.#network = new SimulatedNetwork(deps, CALM);
    this.#slots = new SlotOracle(options.crypto, () => [...this.#members.values()].map(({ disk }) => disk));
    this.#members = this.#makeMembers();
    const { members } = options;
    this.#protocol = new ProtocolOracle({
      names: members,
      genesis: genesisOf(members),
      diskOf: (index) => this.#member(members[index] ?? "").disk,
      onChosen: () => undefined,
    });
    this.#asker = clientHost("asker", this.#scheduler, this.#random.fork());
    this.#asker.start(() => undefined);
    this.#inspect();
  }

  async act(action: NodeAction, node: string): Promise<void> {
    const member = this.#member(node);
    switch (action) {
      case "start":
      case "recover":
        return member.start();
      case "fail":
        return this.#kill(member);
      case "pause":
        return member.host.pause();
      case "resume":
        return member.host.resume();
      default:
        return unreachable(action);
    }
  }

  async partition(groups: readonly (readonly string[])[]): Promise<void> {
    this.#network.heal();
    for (const [from, to] of cutPairs([...this.#members.keys()], groups)) this.#network.cut(from, to);
  }

  async heal(): Promise<void> {
    this.#network.heal();
  }

  wait(ms: number): Promise<void> {
    return this.#run(ms, () => false);
  }

  ask(question: Question): Promise<Answer> {
    return this.#call(question.node, (caller) => caller.ask(question, TIMEOUT_MS));
  }

  handOver(leader: string, node: string): Promise<void> {
    return this.#call(leader, (caller) => caller.handOver(node, HAND_OVER_MS));
  }

  async leader(): Promise<string | undefined> {
    const awake = [...this.#members.values()].filter(({ host }) => host.state === "running");
    return leaderAmong(awake.map((member) => member.status()));
  }

  /** Reports an event to the observer at the current time. */
  record(event: ScriptEvent): void {
    this.#options.observer?.onEvent({ atMs: this.#scheduler.nowMs, ...event });
  }

  async close(): Promise<void> {
    for (const member of this.#members.values()) this.#kill(member);
  }

  #makeMembers(): ReadonlyMap<string, Member> {
    const { crypto, members } = this.#options;
    const world = {
      scheduler: this.#scheduler,
      network: this.#network,
      trace: this.#trace,
      random: this.#random,
    };
    const wired = wiredMembers(genesisOf(members), { ...world, crypto, oracle: this.#slots }, (index) => ({
      onDown: ({ name }) => this.#onDown(name),
      onCrash: () => this.#protocol.onDeath(index),
      onStep: (name, step) => {
        this.#options.observer?.onStep(this.#scheduler.nowMs, name, step);
        this.#protocol.onStep(index, step);
      },
    }));
    return new Map(Array.from(wired, (member) => [member.name, member]));
  }

  #kill(member: Member): void {
    this.#victim = member.name;
    member.kill();
    this.#victim = undefined;
  }

  #onDown(name: string): void {
    if (name !== this.#victim)
      this.#scheduler.fail(new Violation("a node ends only when the script stops it", name));
  }

  #member(name: string): Member {
    return present(this.#members.get(name), "every node that a script names is a member");
  }

  async #call<T>(node: string, use: (caller: NodeCaller) => Promise<T>): Promise<T> {
    const { address } = this.#member(node);
    let outcome: { readonly value: T } | undefined;
    this.#asker.iterate(() => {
      const caller = this.#caller(address);
      use(caller)
        .then((value) => {
          outcome = { value };
        })
        .catch((error: unknown) => this.#scheduler.fail(error))
        .finally(() => caller.close());
    });
    await this.#run(2 * TIMEOUT_MS, () => outcome !== undefined);
    return present(outcome, "a request is answered by its time-out at the latest").value;
  }

  /** Each request uses a new client, so that it shares no state with earlier ones. */
  #caller(address: Address): NodeCaller {
    this.#asked++;
    const local = { host: "10.0.1.1", port: CLIENT_PORT + this.#asked };
    return new NodeCaller(address, {
      network: this.#network.open({ host: this.#asker, local }),
      openTransport: this.#trace.observed("client", openEndpoint),
      clock: this.#asker,
      timers: this.#asker,
      random: this.#random.fork(),
      crypto: this.#options.crypto,
    });
  }

  #inspect(): void {
    for (const member of this.#members.values()) {
      const status = member.status();
      if (status !== undefined) this.#slots.onStatus(status);
    }
    this.#scheduler.after(INSPECT_EVERY_MS, () => this.#inspect());
  }

  async #run(ms: number, isDone: () => boolean): Promise<void> {
    try {
      const untilMs = this.#scheduler.nowMs + ms;
      const { settle } = this.#options;
      await this.#scheduler.run(untilMs, settle, isDone);
    } catch (thrown) {
      const what = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
      throw new Error([what, ...this.#trace.lines].join("\n"), { cause: thrown });
    }
  }
}

/** One machine per member. Disk ids are assigned up front, so a member that never starts counts as down. */
function genesisOf(names: readonly string[]): Membership {
  const members = names.map((name, index) => ({
    id: nodeId(index + 1),
    name,
    address: { host: `10.0.0.${index + 1}`, port: MEMBER_PORT },
    role: "voter" as const,
    incarnation: new Uint8Array(16).fill(index + 1),
  }));
  return { epoch: 1, members, nextNodeId: members.length + 1 };
}

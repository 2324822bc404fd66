import type { Address, Crypto } from "../../base/seams.ts";
import type { TransportFactory } from "../../transport/service.ts";
import type { Answers } from "../oracles/answers.ts";
import type { CallLog } from "../oracles/history/call-log.ts";
import type { History } from "../oracles/history/history.ts";
import type { SnapshotOracle } from "../oracles/history/snapshot-oracle.ts";
import type { MachineWatches } from "../oracles/watch-log.ts";
import { Host } from "../world/host.ts";
import type { ClientProgram } from "../world/nemesis.ts";
import { payloadName } from "../world/payload-names.ts";
import type { WorldContext } from "../world/simulated-network.ts";
import { watchedTransport } from "../world/watched-transport.ts";
import { HotKeys } from "./hot-keys.ts";
import { KeyRing } from "./key-ring.ts";
import { Session } from "./session.ts";
import type { Workload } from "./workload.ts";

/** Ports of one machine's sockets: a program opens a new one for each of its short-lived clients. */
const PORT_FIRST = 10_000;
const PORTS_PER_CLIENT = 15_000;

export interface ClientsOptions extends WorldContext {
  readonly crypto: Crypto;
  readonly openTransport: TransportFactory;
  readonly listener: Answers;
  /** Whether links are encrypted. Each machine is then a principal of its own. */
  readonly hasPrincipals: boolean;
  readonly history: History;
  readonly snapshots: SnapshotOracle;
  readonly calls: CallLog;
  readonly watching: (prefix: string) => MachineWatches;
  readonly workload: Workload;
  readonly members: readonly Address[];
  /** The current members. A client that knows only a removed one gets no answer. */
  readonly present: () => readonly Address[];
  /** Whether all machines are one, where datagrams may be large. */
  readonly isOneHost: boolean;
  readonly fail: (error: unknown) => void;
}

interface Machine extends ClientProgram {
  readonly index: number;
  readonly workers: readonly string[];
  readonly watching: MachineWatches;
  session: Session | undefined;
  /** Work of the present process that has not ended. */
  outstanding: number;
  sockets: number;
}

/** The client machines, each with its program. */
export class Clients {
  readonly #options: ClientsOptions;
  readonly #machines: readonly Machine[];
  readonly #keys: KeyRing;
  readonly #hot = new HotKeys();
  readonly #principals = new Set<string>();
  #answered = 0;
  #isStopping = false;
  /** While this is set, the programs begin nothing. */
  isSilent = false;

  constructor(options: ClientsOptions) {
    const { clients, hotKeys, hotShare } = options.workload;
    this.#options = { ...options, openTransport: this.#counted(options) };
    this.#machines = Array.from({ length: clients }, (_, index) => this.#makeMachine(index));
    const workers = this.#machines.flatMap((machine) => machine.workers);
    this.#keys = new KeyRing(workers, hotKeys, hotShare);
  }

  get programs(): readonly ClientProgram[] {
    return this.#machines;
  }

  /** How much work has not ended. */
  get outstanding(): number {
    return this.#machines.reduce((sum, { outstanding }) => sum + outstanding, 0);
  }

  /** Requests that got an answer. */
  get answered(): number {
    return this.#answered;
  }

  start(): void {
    for (const machine of this.#machines) machine.start();
  }

  /** Whether every watcher has received every change so far. */
  get areWatchersCurrent(): boolean {
    const watching = this.#machines.slice(0, this.#options.workload.watchers);
    return watching.every(({ watching: { track } }) => track?.isComplete === true);
  }

  /** Lets the workers pause for a shorter time from now on. */
  hurry(): void {
    for (const { session } of this.#machines) session?.hurry();
  }

  /** Lets each worker end with the request that is under way. */
  stop(): void {
    this.#isStopping = true;
    for (const { session } of this.#machines) session?.stop();
  }

  /** Lets each program do one put and one read, which must succeed. */
  confirmService(): void {
    for (const machine of this.#machines) {
      const [worker] = machine.workers;
      if (worker !== undefined) this.#ask(machine, (session) => session.confirmService(worker));
    }
  }

  /** Reads every key that was ever written. Each read must succeed. */
  readAll(): void {
    const [machine] = this.#machines;
    const [worker] = machine?.workers ?? [];
    if (machine === undefined || worker === undefined) return;
    const keys = [...this.#options.history.keys()];
    this.#ask(machine, (session) => session.readAll(worker, keys));
  }

  changeWatched(): void {
    this.#ask(this.#options.random.pick(this.#machines), (session) => session.changeWatched());
  }

  interruptWatches(): void {
    for (const machine of this.#machines) this.#ask(machine, (session) => session.interruptWatch());
  }

  compactAll(): void {
    const machine = this.#machines.find(({ host }) => host.state === "running");
    if (machine !== undefined) this.#ask(machine, (session) => session.compactAll());
  }

  readAt(address: Address): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state === "running") this.#ask(machine, (session) => session.readAt(address));
  }

  handOver(to: string): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state !== "running") return;
    this.#options.trace.add("ops", "hand-over", to);
    this.#ask(machine, (session) => session.handOver(to));
  }

  setLease(leaseMs: number): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state !== "running") return;
    this.#options.trace.add("ops", "lease", `${leaseMs} ms`);
    this.#ask(machine, (session) => session.setLease(leaseMs));
  }

  stand({ name, address }: { readonly name: string; readonly address: Address }): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state !== "running") return;
    this.#options.trace.add("ops", "stand", name);
    this.#ask(machine, (session) => session.stand(address));
  }

  #counted({ openTransport, trace }: ClientsOptions): TransportFactory {
    return watchedTransport(openTransport, {
      onPayload: (payload) => trace.count(payloadName(payload) ?? "reply:unknown"),
    });
  }

  #makeMachine(index: number): Machine {
    const { scheduler, random, workload } = this.#options;
    const name = `c${index + 1}`;
    const host = new Host({
      name,
      scheduler,
      random: random.fork(),
      clockRate: 1,
      usesPromises: () => machine.session?.isWaiting === true,
      onKilled: () => undefined,
    });
    const machine: Machine = {
      index,
      host,
      workers: Array.from({ length: workload.workersPerClient }, (_, at) => `${name}w${at + 1}`),
      watching: this.#options.watching(random.isLucky(0.5) ? this.#hot.prefix : ""),
      session: undefined,
      outstanding: 0,
      sockets: 0,
      start: () => this.#start(machine),
      kill: () => this.#kill(machine),
    };
    return machine;
  }

  #start(machine: Machine): void {
    if (machine.host.state !== "down") return;
    machine.host.start(() => {
      const { workload } = this.#options;
      const session = this.#open(machine);
      machine.session = session;
      if (this.#isStopping) session.stop();
      if (machine.index < workload.watchers) session.watch().catch((error) => this.#options.fail(error));
      for (const worker of machine.workers) this.#await(machine, session.work(worker));
    });
  }

  #kill(machine: Machine): void {
    machine.host.kill();
    machine.session?.abandon();
    machine.session = undefined;
    machine.outstanding = 0;
  }

  #open(machine: Machine): Session {
    const { network, openTransport, listener, members, present, crypto } = this.#options;
    const { random, history, snapshots, workload, isOneHost } = this.#options;
    const host = isOneHost ? "127.0.0.1" : `10.0.1.${machine.index + 1}`;
    return new Session({
      host: machine.host,
      network,
      openTransport: this.#options.trace.observed(machine.host.name, openTransport),
      listener,
      principal: this.#options.hasPrincipals ? machine.host.name : "",
      principals: this.#principals,
      nextAddress: () => {
        const port = PORT_FIRST + PORTS_PER_CLIENT * machine.index + (machine.sockets % PORTS_PER_CLIENT);
        machine.sockets++;
        return { host, port };
      },
      members,
      present,
      crypto,
      random: random.fork(),
      history,
      snapshots,
      keys: this.#keys,
      calls: this.#options.calls,
      hot: this.#hot,
      watching: machine.watching,
      workload,
      isSilent: () => this.isSilent,
      onAnswered: () => {
        this.#answered++;
      },
      count: (name) => this.#options.trace.count(name),
    });
  }

  #ask(machine: Machine, work: (session: Session) => Promise<void>): void {
    machine.host.turn(() => {
      if (machine.session !== undefined) this.#await(machine, work(machine.session));
    });
  }

  /** Counts the work under way. Work that fails makes the whole run fail. */
  #await(machine: Machine, work: Promise<void>): void {
    const { session } = machine;
    machine.outstanding++;
    work.then(
      () => {
        if (machine.session === session) machine.outstanding--;
      },
      (error) => this.#options.fail(error),
    );
  }
}

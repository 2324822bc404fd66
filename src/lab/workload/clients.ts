import type { Address } from "../../core/base/seams.ts";
import { API_NAMES, type ApiName } from "../apis/api.ts";
import type { MachineWatches } from "../oracles/watch-log.ts";
import type { Host } from "../world/host.ts";
import { clientHost } from "../world/host.ts";
import type { ClientProgram } from "../world/nemesis.ts";
import { payloadName } from "../world/payload-names.ts";
import type { WorldContext } from "../world/simulated-network.ts";
import { watchedTransport } from "../world/watched-transport.ts";
import { TABLE_PREFIX } from "./api-work.ts";
import { COMMONNESS } from "./drawn-change.ts";
import { HotKeys } from "./hot-keys.ts";
import { KeyRing } from "./key-ring.ts";
import type { ClientContext } from "./program.ts";
import { Session } from "./session.ts";

/** Ports of one machine's sockets: an application opens a new one for each of its short-lived clients. */
const PORT_FIRST = 10_000;
const PORTS_PER_CLIENT = 15_000;
const API_WATCH_PREFIXES = ["", TABLE_PREFIX, TABLE_PREFIX, `${TABLE_PREFIX}7`];

export interface ClientsOptions extends WorldContext, ClientContext {
  /** Whether links are encrypted. Each machine then has its own principal. */
  readonly hasPrincipals: boolean;
  readonly watching: (prefix: string) => MachineWatches;
  /** Whether everything runs on one host, which allows large datagrams. */
  readonly isOneHost: boolean;
  /** Whether there are always three or more members, so that a client can do without one. */
  readonly hasFixedVoters: boolean;
}

interface Machine extends ClientProgram {
  readonly index: number;
  readonly workers: readonly string[];
  /** The worker for each API. */
  readonly apiWorkers: readonly (readonly [ApiName, string])[];
  /** Its watches, with the API of each that does not use the library. */
  readonly watches: readonly { readonly watching: MachineWatches; readonly api?: ApiName }[];
  session: Session | undefined;
  /** The number of unfinished tasks in the current process. */
  outstanding: number;
  sockets: number;
}

/** The client machines, each with its application. */
export class Clients {
  readonly #options: ClientsOptions;
  readonly #machines: readonly Machine[];
  readonly #keys: KeyRing;
  readonly #hot = new HotKeys();
  readonly #principals = new Set<string>();
  #answered = 0;
  #isStopping = false;
  /** While this is set, the clients start no new requests. */
  isSilent = false;

  constructor(options: ClientsOptions) {
    const { clients, hotKeys, hotShare } = options.workload;
    this.#options = options;
    this.#machines = Array.from({ length: clients }, (_, index) => this.#makeMachine(index));
    const workers = this.#machines.flatMap((machine) => [
      ...machine.workers,
      ...machine.apiWorkers.map(([, worker]) => worker),
    ]);
    this.#keys = new KeyRing(workers, hotKeys, hotShare);
  }

  get programs(): readonly ClientProgram[] {
    return this.#machines;
  }

  /** The amount of outstanding work. */
  get outstanding(): number {
    return this.#machines.reduce((sum, { outstanding }) => sum + outstanding, 0);
  }

  /** The number of requests that got a response. */
  get answered(): number {
    return this.#answered;
  }

  start(): void {
    for (const machine of this.#machines) machine.start();
  }

  /** Whether every watcher has received every change so far. */
  get areWatchersCurrent(): boolean {
    return this.#machines.every(({ watches }) => watches.every(({ watching }) => watching.track?.isComplete));
  }

  /** Shortens the workers' pauses from now on. */
  hurry(): void {
    for (const { session } of this.#machines) session?.hurry();
  }

  /** Stops each worker after its current request. */
  stop(): void {
    this.#isStopping = true;
    for (const { session } of this.#machines) session?.stop();
  }

  /** Runs one put and one read per application, and requests to each API, which must succeed. */
  confirmService(): void {
    for (const machine of this.#machines) {
      const [worker] = machine.workers;
      if (worker !== undefined) this.#ask(machine, (session) => session.confirmService(worker));
      for (const [api, worker] of machine.index === 0 ? machine.apiWorkers : [])
        this.#ask(machine, (session) => session.confirmApi(api, worker));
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

  burstAt(address: Address): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state === "running")
      this.#ask(machine, (session) => session.burstAt(address, machine.workers));
  }

  handOver(to: string): void {
    this.#operate("hand-over", to, (session) => session.handOver(to));
  }

  setLease(leaseMs: number): void {
    this.#operate("lease", `${leaseMs} ms`, (session) => session.setLease(leaseMs));
  }

  finishUpgrade(): void {
    this.#operate("finish", "the upgrade", (session) => session.finishUpgrade());
  }

  stand({ name, address }: { readonly name: string; readonly address: Address }): void {
    this.#operate("stand", name, (session) => session.stand(address));
  }

  /** Runs an operator action on a random machine, if its application is running. */
  #operate(kind: string, detail: string, work: (session: Session) => Promise<void>): void {
    const machine = this.#options.random.pick(this.#machines);
    if (machine.host.state !== "running") return;
    this.#options.trace.add("ops", kind, detail);
    this.#ask(machine, work);
  }

  #makeMachine(index: number): Machine {
    const { scheduler, random, workload, gateways, watching } = this.#options;
    const name = `c${index + 1}`;
    const host: Host = clientHost(name, scheduler, random.fork(), () => machine.session?.isWaiting === true);
    const apis = gateways.length > 0 ? API_NAMES : [];
    const prefix = random.isLucky(0.5) ? this.#hot.prefix : "";
    const machine: Machine = {
      index,
      host,
      workers: Array.from({ length: workload.workersPerClient }, (_, at) => `${name}w${at + 1}`),
      apiWorkers: apis.map((api) => [api, `${name}${api}`]),
      watches: [
        ...(index < workload.watchers ? [{ watching: watching(prefix) }] : []),
        ...apis.map((api) => ({ api, watching: watching(random.pick(API_WATCH_PREFIXES)) })),
      ],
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
      for (const { watching, api } of machine.watches)
        session.watch(watching, api).catch(this.#options.scheduler.fail);
      for (const [api, worker] of machine.apiWorkers) {
        this.#await(machine, session.useApi(api, worker));
        this.#await(machine, session.contend(api, worker));
        if (machine.index === 0) session.observe(api, worker).catch(this.#options.scheduler.fail);
        // A lock needs two contenders.
        if (workload.clients === 1) this.#await(machine, session.contend(api, worker));
      }
      for (const worker of machine.workers) this.#await(machine, session.work(worker));
      // If compactions are frequent, each machine runs a backup whose history they must preserve.
      if (workload.mix.compact > COMMONNESS.compact) this.#await(machine, session.backUp(machine.index + 1));
      if (machine.index === 0 && workload.hasLargeDeletes) this.#await(machine, session.deleteLargeRanges());
    });
  }

  #kill(machine: Machine): void {
    machine.host.kill();
    machine.session?.abandon();
    machine.session = undefined;
    machine.outstanding = 0;
  }

  #open(machine: Machine): Session {
    const { openTransport, trace, random, isOneHost, members, hasFixedVoters } = this.#options;
    const counted = watchedTransport(openTransport, {
      onPayload: (payload) => trace.count(payloadName(payload) ?? "reply:unknown"),
    });
    const host = isOneHost ? "127.0.0.1" : `10.0.1.${machine.index + 1}`;
    return new Session({
      ...this.#options,
      host: machine.host,
      openTransport: trace.observed(machine.host.name, counted),
      principal: this.#options.hasPrincipals ? machine.host.name : "",
      unreachable: hasFixedVoters ? members[machine.index] : undefined,
      principals: this.#principals,
      nextAddress: () => {
        const port = PORT_FIRST + PORTS_PER_CLIENT * machine.index + (machine.sockets % PORTS_PER_CLIENT);
        machine.sockets++;
        return { host, port };
      },
      random: random.fork(),
      keys: this.#keys,
      hot: this.#hot,
      isSilent: () => this.isSilent,
      onAnswered: () => {
        this.#answered++;
      },
      count: (name) => trace.count(name),
    });
  }

  #ask(machine: Machine, work: (session: Session) => Promise<void>): void {
    machine.host.iterate(() => {
      if (machine.session !== undefined) this.#await(machine, work(machine.session));
    });
  }

  /** Tracks tasks in progress. A failed task fails the run. */
  #await(machine: Machine, work: Promise<void>): void {
    const { session } = machine;
    machine.outstanding++;
    work.then(() => {
      if (machine.session === session) machine.outstanding--;
    }, this.#options.scheduler.fail);
  }
}

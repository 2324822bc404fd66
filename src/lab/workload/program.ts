import type { ClientSystem } from "../../client/calls/links.ts";
import { Client } from "../../client/client.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { Address, Crypto } from "../../core/base/seams.ts";
import { parseRequestId, type RequestId } from "../../core/calls/request-id.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import { decodeCommand } from "../../core/wire/commands/command-codec.ts";
import type { SimulatedGateway } from "../apis/simulated-gateway.ts";
import type { Answers } from "../oracles/answers.ts";
import type { ApiAnswers } from "../oracles/api-answers.ts";
import { tapped } from "../oracles/client-tap.ts";
import type { CallLog } from "../oracles/history/call-log.ts";
import type { Action, History, OpenOperation, Outcome } from "../oracles/history/history.ts";
import type { SnapshotOracle } from "../oracles/history/snapshot-oracle.ts";
import type { Trace } from "../trace.ts";
import { credentialsOf } from "../world/encrypted-transport.ts";
import type { Host } from "../world/host.ts";
import type { Scheduler } from "../world/scheduler.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { SimulatedNetwork } from "../world/simulated-network.ts";
import type { HotKeys } from "./hot-keys.ts";
import type { KeyRing } from "./key-ring.ts";
import { RepeatedChanges } from "./repeated-changes.ts";
import type { Workload } from "./workload.ts";

/** How often an idle application checks whether it may resume. */
const SILENT_POLL_MS = 250;

/** The context shared by all simulated clients. */
export interface ClientContext {
  readonly network: SimulatedNetwork;
  readonly openTransport: TransportFactory;
  /** Checks every request, reply and failure. */
  readonly listener: Answers;
  readonly apiAnswers: ApiAnswers;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly members: readonly Address[];
  /** Empty unless the seed uses the HTTP and etcd APIs. */
  readonly gateways: readonly SimulatedGateway[];
  /** The current members. A client configured only with a removed member gets no response. */
  readonly present: () => readonly Address[];
  readonly crypto: Crypto;
  readonly bounds: Bounds;
  readonly random: SeededRandom;
  readonly history: History;
  readonly snapshots: SnapshotOracle;
  /** The requests on the hot keys. */
  readonly calls: CallLog;
  readonly workload: Workload;
}

export interface ProgramContext extends ClientContext {
  readonly host: Host;
  /** This client's principal. Empty if links are unencrypted. */
  readonly principal: string;
  /** A member that the main client may not contact. While that member leads, followers forward this client's writes. */
  readonly unreachable: Address | undefined;
  /** The principals that some application has created. */
  readonly principals: Set<string>;
  /** Returns an address that this host has not used before. */
  readonly nextAddress: () => Address;
  readonly keys: KeyRing;
  readonly hot: HotKeys;
  /** Whether the client should start no new requests for now. */
  readonly isSilent: () => boolean;
  /** Called when a request gets a response. */
  readonly onAnswered: () => void;
  /** Counts an event for the report. */
  readonly count: (name: string) => void;
}

/** A client process: its main client, its single-request clients, and all in-flight work. */
export class Program {
  /** The process name, which changes on every restart. */
  readonly name: string;
  readonly context: ProgramContext;
  readonly client: Client;
  readonly #echoes: RepeatedChanges;
  readonly #open = new Set<OpenOperation>();
  #calls = 0;
  #puts = 0;

  /** Must be called within an iteration of the host's process. */
  constructor(context: ProgramContext) {
    this.context = context;
    this.#echoes = new RepeatedChanges(context.listener);
    this.name = `${context.host.name}.${context.host.life}`;
    const { members, unreachable } = context;
    const endpoints = members.filter((member) => member !== unreachable);
    this.client = new Client({ endpoints, onlyEndpoints: unreachable !== undefined }, this.seams());
  }

  /** Whether this process is waiting for a response, which any of its events may deliver. */
  get isWaiting(): boolean {
    return this.#calls > 0;
  }

  /** The id of the most recently answered write. */
  get lastRequestId(): RequestId | undefined {
    const command = this.#echoes.last && decodeCommand(this.#echoes.last);
    return typeof command === "object" ? command.identity : undefined;
  }

  /** Returns a unique tag for a put's value. */
  nextTag(): string {
    this.#puts += 1;
    return `${this.name}.${this.#puts}`;
  }

  /** Awaits a request's response. A failure is checked against the log before it is thrown. */
  async call<T>(answer: Promise<T>, principal = this.context.principal): Promise<T> {
    try {
      const value = await this.wait(answer);
      this.context.onAnswered();
      return value;
    } catch (thrown) {
      if (!(thrown instanceof KvdError)) throw thrown;
      const id = parseRequestId(thrown.requestId ?? "");
      if (id === undefined) throw thrown;
      if (thrown.failure.outcome === "not_applied") this.context.count("situation:told-not-applied");
      this.context.listener.onCallFailed(id, principal, thrown.failure);
      throw thrown;
    }
  }

  /** Waits, possibly for a long time, for an event other than a reply. */
  async wait<T>(promise: Promise<T>): Promise<T> {
    this.#calls += 1;
    try {
      return await promise;
    } finally {
      this.#calls -= 1;
    }
  }

  async untilSilenceEnds(): Promise<void> {
    while (this.context.isSilent()) await this.context.host.sleep(SILENT_POLL_MS);
  }

  /** Runs `work` on a one-shot client with a single endpoint, as a shell script would. */
  async briefly<T>(work: (client: Client) => Promise<T>, principal?: string): Promise<T> {
    const endpoint = this.context.random.pick(this.context.present());
    await using client = new Client({ endpoints: [endpoint] }, this.seams(principal));
    return await work(client);
  }

  /** Runs `work` on a one-shot client that uses only this member, as an HTTP client does. */
  async through<T>(member: Address, work: (client: Client) => Promise<T>): Promise<T> {
    const client = new Client({ endpoints: [member], onlyEndpoints: true }, this.seams());
    return work(client).finally(() => client.close());
  }

  /** Resends a previously answered change to a random member. */
  echo(): Promise<void> {
    const { random, members } = this.context;
    return this.call(this.#echoes.send(random, members, this.seams()));
  }

  /** A client's dependencies, with its own socket. */
  seams(principal = this.context.principal): ClientSystem {
    const { host, network, nextAddress, random, crypto, openTransport } = this.context;
    // Resending another principal's write would create a new request.
    const listener = principal === this.context.principal ? this.#echoes : this.context.listener;
    return {
      network: network.open({ host, local: nextAddress() }),
      openTransport: tapped(openTransport, listener, principal),
      credentials: principal === "" ? undefined : credentialsOf(principal, crypto),
      clock: host,
      timers: host,
      random: random.fork(),
      crypto,
      bounds: this.context.bounds,
    };
  }

  invoke(worker: string, key: string, action: Action): OpenOperation {
    const open = this.context.history.invoke(worker, key, action);
    this.#open.add(open);
    if (action.kind !== "get") this.context.keys.begin(key);
    return open;
  }

  finish(open: OpenOperation, outcome: Outcome): void {
    if (!this.#open.delete(open)) return;
    this.context.history.finish(open, outcome);
    if ("revision" in outcome) this.context.calls.onRevision(outcome.revision);
    if (open.action.kind !== "get") this.context.keys.used(open.key, outcome.kind === "unknown");
  }

  /** Called when the process is killed. The outcomes of in-flight requests remain unknown. */
  abandon(): void {
    for (const open of [...this.#open]) this.finish(open, { kind: "unknown" });
  }
}

import type { Server } from "node:http";
import type { Intake } from "../../../core/admission/intake.ts";
import type { Metrics } from "../../../core/base/metrics.ts";
import type { Address, Timer } from "../../../core/base/seams.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import type { TlsPair } from "../../../system/certificates/trust.ts";
import { ticks } from "../../../system/io/system-timers.ts";
import { exposition, type Metric } from "../../http-api/monitoring/exposition.ts";
import { memberMetrics, RoundTrips } from "../metrics/member-metrics.ts";
import { electionService } from "../services/election-service.ts";
import { kvService } from "../services/kv-service.ts";
import { leaseService } from "../services/lease-service.ts";
import { lockService } from "../services/lock-service.ts";
import type { EtcdApi, Service } from "../services/service.ts";
import { watchService } from "../services/watch-service.ts";
import { authService } from "./auth-service.ts";
import { Callers, type CallersOptions } from "./callers.ts";
import { Calls } from "./calls.ts";
import { FirstRevision } from "./first-revision.ts";
import type { HealthCheck } from "./health.ts";
import type { ReportOptions } from "./json-gateway.ts";
import { SILENT_MS } from "./limits.ts";
import { type ConnectionLimit, Listener } from "./listener.ts";
import { hasLeader, isLearner, isQuarantined, type LocalNode } from "./local-node.ts";
import { clusterService, healthService, maintenanceService } from "./member-services.ts";
import { openMetricsPort } from "./metrics-port.ts";
import type { Serves } from "./served-hosts.ts";

/** How often the listener checks its timeouts. */
const TICK_MS = 500;
/** The health check timeout. Most probes give up after about a second. */
const PROBE_MS = 900;
/** How long the listener waits for in-flight requests at shutdown. */
const STOP_MS = 1_000;
const STOP_POLL_MS = 10;

export interface EtcdServerOptions extends Required<CallersOptions>, ConnectionLimit {
  /** The version of etcd that the listener reports. */
  readonly version: string;
  /** Applies to each list in a transaction. */
  readonly txnOperationsMax: number;
  readonly tls: TlsPair | undefined;
  /** Why every client rejects the certificate, if so. */
  readonly certificateFlaw: () => string | undefined;
  /** Injected, because the listener has no access to storage. */
  readonly snapshot: Service<"Maintenance">["Snapshot"];
  readonly node: LocalNode;
  readonly intake: Intake;
  readonly processMetrics: () => Promise<readonly Metric[]>;
  /** Called for unexpected internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** The etcd listener of one node. This class assembles the parts, and starts and stops them. */
export class EtcdServer {
  readonly #api: EtcdApi;
  readonly #node: LocalNode;
  readonly #firstRevision: FirstRevision;
  readonly #callers: Callers;
  readonly #calls: Calls;
  readonly #listener: Listener;
  readonly #reports: ReportOptions;
  readonly #roundTrips = new RoundTrips();
  #metricsPort: Server | undefined;
  #scraping: Promise<Buffer> | undefined;
  #ticking: Timer | undefined;

  constructor(api: EtcdApi, options: EtcdServerOptions) {
    const { clock, port } = api;
    const { node, intake, connectionsMax, onSurplus } = options;
    const firstRevision = new FirstRevision(port, node);
    const callers = new Callers(api, node, options);
    const services = {
      KV: kvService(options.txnOperationsMax),
      Lease: leaseService(),
      Watch: watchService(api),
      Lock: lockService(api),
      Election: electionService(api),
      Cluster: clusterService(node),
      Auth: authService(node, callers),
      Health: healthService(node),
      Maintenance: {
        ...maintenanceService(node, options.version, () => this.#measuredStatus()),
        Snapshot: options.snapshot,
      },
    };
    const calls = new Calls({ ...options, services, callers, firstRevision, clock, port });
    this.#reports = {
      version: options.version,
      healthProblem: (check) => this.#healthProblem(check, options.certificateFlaw()),
      metrics: () => this.#scrape(options.processMetrics),
    };
    const needsCertificate = options.clientCert !== "optional";
    this.#listener = new Listener(options.tls, api, {
      ...this.#reports,
      calls,
      intake,
      needsCertificate,
      onRefused: options.onRefused,
      connectionsMax,
      onSurplus,
    });
    node.listeners.add(({ status }) => this.#roundTrips.sample(status.peers));
    this.#api = api;
    this.#node = node;
    this.#firstRevision = firstRevision;
    this.#callers = callers;
    this.#calls = calls;
  }

  /** Counts and sizes for the node's status. */
  get statusMetrics(): Metrics {
    return new Map([...this.#listener.statusMetrics, ...this.#calls.statusMetrics]);
  }

  /** Rejects with the system's error. */
  async listen(address: Address, serves: Serves): Promise<void> {
    await this.#listener.listen(address, serves);
    this.#ticking = this.#api.timers.every(TICK_MS, () => this.#tick());
    this.#tick();
  }

  /** Rejects with the system's error. */
  async listenForMetrics(address: Address, serves: Serves, connectionsMax: number): Promise<void> {
    this.#metricsPort = await openMetricsPort(address, serves, connectionsMax, this.#reports);
  }

  renewTls(pair: TlsPair): void {
    this.#listener.renewTls(pair);
  }

  /** Closes streams, and gives other requests a grace period to finish. */
  async close(): Promise<void> {
    this.#ticking?.cancel();
    this.#calls.stop();
    this.#listener.close();
    this.#metricsPort?.close().closeAllConnections();
    for await (const _ of ticks({ everyMs: STOP_POLL_MS, forMs: STOP_MS }))
      if (this.#calls.count === 0) break;
    this.#callers.close();
  }

  #tick(): void {
    this.#node.tick(TICK_MS);
    // If this fails, the next tick tries again, and each call reports the reason.
    if (!this.#firstRevision.isSpent) this.#firstRevision.spend().catch(() => undefined);
    // An idle listener needs one confirmation too, or it could serve nothing once the leader is gone.
    if (this.#node.hasLeader && !this.#callers.wasConfirmed) this.#callers.refresh().catch(() => undefined);
    // A frozen node's listener would still respond to pings, so its clients would never fail over.
    this.#listener.setAccepting(!this.#node.isSilent);
    this.#calls.sweep();
    this.#listener.sweep();
  }

  /** Scrapes need no login, so scrapes that overlap share their work and their memory. */
  #scrape(ofProcess: EtcdServerOptions["processMetrics"]): Promise<Buffer> {
    this.#scraping ??= this.#metrics(ofProcess).finally(() => {
      this.#scraping = undefined;
    });
    return this.#scraping;
  }

  async #metrics(ofProcess: EtcdServerOptions["processMetrics"]): Promise<Buffer> {
    const status = await this.#measuredStatus();
    this.#roundTrips.sample(status.peers);
    const ofMember = memberMetrics({
      status,
      hasLeader: hasLeader(status),
      members: this.#node.view?.members ?? [],
      version: this.#reports.version,
      roundTrips: this.#roundTrips,
    });
    return Buffer.from(
      await exposition([...ofMember, ...(await ofProcess()), ...this.#calls.counts.metrics]),
    );
  }

  async #measuredStatus(): Promise<NodeStatus> {
    return (await this.#api.port.with({ timeoutMs: SILENT_MS }).read({ kind: "status" })).status;
  }

  async #healthProblem(check: HealthCheck, certificateFlaw: string | undefined): Promise<string | undefined> {
    const port = this.#api.port.with({ timeoutMs: PROBE_MS });
    try {
      await port.read({ kind: "ping" });
      const { view } = this.#node;
      if (check === "space" && view?.isFull) return "ALARM NOSPACE";
      if (check === "data_corruption" && view && isQuarantined(view.status))
        return "alarm activated: CORRUPT";
      if (check === "non_learner" && view && isLearner(view)) return "not supported for learner";
      if (check !== "linearizable_read") return undefined;
      if (this.#ticking === undefined) return "the client port is closed";
      if (certificateFlaw !== undefined) return `the client port is unusable: ${certificateFlaw}`;
      if (this.#node.isLeaderless) return "RAFT NO LEADER";
      await port.read({ kind: "principals" });
      if (!this.#firstRevision.isSpent) await this.#firstRevision.spend();
      return undefined;
    } catch {
      return "RANGE ERROR: the node cannot serve a read";
    }
  }
}

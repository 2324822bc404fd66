import type { ClientSystem } from "../../client/calls/links.ts";
import { Client } from "../../client/client.ts";
import { present } from "../../core/base/assert.ts";
import { BOUNDS } from "../../core/base/bounds.ts";
import { hasCode } from "../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { parseRequestId } from "../../core/calls/request-id.ts";
import { groupOf, isLost } from "../../core/kv/shards/map.ts";
import { HttpClient } from "../apis/http-client.ts";
import type { SimulatedGateway } from "../apis/simulated-gateway.ts";
import { tapped } from "../oracles/client-tap.ts";
import type { History } from "../oracles/history/history.ts";
import { demand } from "../oracles/violation.ts";
import { LastingBackup } from "../workload/lasting-backup.ts";
import { RepeatedChanges } from "../workload/repeated-changes.ts";
import { asRefusal } from "../workload/retries.ts";
import type { Host } from "../world/host.ts";
import type { DiskPace } from "../world/member-disk.ts";
import type { ClientProgram } from "../world/nemesis.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import { ShardAnswers } from "./answers.ts";
import type { ShardedCluster } from "./cluster.ts";
import { FAMILIES, PREFIXES } from "./plan.ts";
import { REQUESTS, type RequestKind, Requests } from "./requests.ts";
import { WatchCheck } from "./watch-check.ts";

const MIX: readonly RequestKind[] = [
  ...REQUESTS,
  "register",
  "register",
  "register",
  "incr",
  "incr",
  "txn",
  "put-ttl",
  "get",
];
/** Reads wait for range deletes, which remove one key per commit here. On slower disks, reads would time out without a fault. */
const LARGE_DELETE_PACE_MS_MAX = 10;
const OF_THE_PAST: readonly RequestKind[] = ["past", "at", "history", "large-delete"];
const CHANCE = { script: 0.05, duplicate: 0.05, watchPause: 0.02, httpRequest: 0.2, httpWatch: 0.6 } as const;
/** The maximum number of outstanding requests. */
const OUTSTANDING_MAX = 8;
const PAUSE_MS_MAX = 1500;
/** Without faults no watch may fail, so a reader catches up between its pauses. In a row, they could outlast the history. */
const CATCH_UP_MS = 500;
const BACKUP_PAUSE_MS_MAX = 10_000;
/** Errors that injected faults can never cause for this workload. */
const MISUSES: readonly string[] = ["cross_shard", "bad_request", "sequence_reused", "forbidden"];
/**
 * These refusals can occur without a fault, because the first requests to a new cluster take their deadlines from any
 * node's wall clock.
 */
const HARMLESS: readonly string[] = ["condition_failed", "expired"];

export interface ShardProgramOptions {
  readonly cluster: ShardedCluster;
  readonly random: SeededRandom;
  readonly history: History;
  readonly isWatching: boolean;
  readonly hasFaults: boolean;
  readonly pace: DiskPace;
  readonly gateways: readonly SimulatedGateway[];
  /** Set if the machine runs a backup. */
  readonly backupId: number | undefined;
}

/** A client machine: one long-lived client, an optional watch, and short-lived clients with no cached map. */
export class ShardProgram implements ClientProgram {
  readonly host: Host;
  readonly requests: Requests;
  outstanding = 0;
  answered = 0;
  /** The checker for the current watch. */
  watched: WatchCheck | undefined;
  readonly #options: ShardProgramOptions;
  #client: Client | undefined;
  /** Undefined without gateways. */
  readonly #http: HttpClient | undefined;
  readonly #duplicates: RepeatedChanges;
  readonly #mix: readonly RequestKind[];
  #readsUntilMs = 0;

  constructor(name: string, options: ShardProgramOptions) {
    this.#options = options;
    const allowsLargeDeletes = options.hasFaults || options.pace[1] <= LARGE_DELETE_PACE_MS_MAX;
    this.#mix = MIX.filter((kind) => allowsLargeDeletes || kind !== "large-delete");
    this.host = options.cluster.newHost(name);
    this.requests = new Requests({
      ...options,
      name,
      reference: options.cluster.ledger.reference,
      count: (event) => options.cluster.trace.count(event),
    });
    this.#duplicates = this.#newListener();
    const { cluster, gateways, random } = options;
    const caller = { host: this.host, scheduler: cluster.scheduler, random, gateways, trace: cluster.trace };
    this.#http = gateways.length > 0 ? new HttpClient(caller) : undefined;
  }

  start(): void {
    if (this.host.state !== "down") return;
    const { cluster, isWatching, backupId } = this.#options;
    this.host.start(() => {
      this.#client = this.#newClient();
      if (backupId !== undefined) this.#keepBackingUp(backupId).catch(cluster.scheduler.fail);
      if (isWatching) this.#keepWatching().catch(cluster.scheduler.fail);
    });
  }

  kill(): void {
    this.host.kill();
    this.requests.abandon();
    this.outstanding = 0;
    this.watched = undefined;
  }

  /** Starts a task, unless the process is down or paused. Rejections are only counted. */
  attempt(work: (client: Client) => Promise<unknown>): void {
    if (this.host.state !== "running") return;
    const { trace, scheduler } = this.#options.cluster;
    this.outstanding++;
    this.host.iterate(() => {
      work(present(this.#client, "a running program has a client"))
        .catch((thrown) => trace.count(`failed:${asRefusal(thrown).failure.code}`))
        .then(() => this.outstanding--, scheduler.fail);
    });
  }

  /** Starts a random request on a key family. */
  request(family: string): void {
    if (this.outstanding >= OUTSTANDING_MAX) return;
    const { random } = this.#options;
    const http = this.#http;
    if (http && random.isLucky(CHANCE.httpRequest)) this.attempt(() => this.#makeOverHttp(http, family));
    else if (random.isLucky(CHANCE.script)) this.attempt(() => this.#runScript(family));
    else if (random.isLucky(CHANCE.duplicate)) this.attempt(() => this.#sendDuplicate(this.#duplicates));
    else this.attempt((client) => this.#make(client, random.pick(this.#mix), family));
  }

  async #make(client: Client, kind: RequestKind, family: string): Promise<void> {
    await this.requests.make(client, kind, family).catch((thrown) => {
      const { requestId = "", failure } = asRefusal(thrown);
      const id = parseRequestId(requestId);
      if (id !== undefined) this.#options.cluster.ledger.onCallFailed(id, failure);
      // Because of clock skew, one group's time may be in the future for another.
      const isOutside = hasCode(thrown, "compacted") || (kind === "at" && hasCode(thrown, "bad_request"));
      if (!OF_THE_PAST.includes(kind) || !isOutside) this.#checkRefusal(`${kind} of ${family}`, thrown);
      throw thrown;
    });
    this.answered++;
    this.#options.cluster.trace.count(`call:${kind}`);
  }

  async #makeOverHttp(http: HttpClient, family: string): Promise<void> {
    await this.requests.makeOverHttp(http, family).catch((thrown) => {
      // This client also gives up on a healthy node, and a move can end a streamed list.
      if (!hasCode(thrown, "timeout") && !hasCode(thrown, "compacted"))
        this.#checkRefusal(`an HTTP request for ${family}`, thrown);
      throw thrown;
    });
    this.answered++;
  }

  #checkRefusal(what: string, thrown: unknown): void {
    const { code, message } = asRefusal(thrown).failure;
    const { hasFaults, cluster } = this.#options;
    // The workload alone can keep a queue of a few commands full.
    const isQueueSmall = (cluster.bounds ?? BOUNDS).queuedCommands.max < BOUNDS.queuedCommands.max;
    const isHarmless = HARMLESS.includes(code) || (code === "overloaded" && isQueueSmall);
    const isExplained = hasFaults ? !MISUSES.includes(code) : isHarmless;
    demand(isExplained, "a valid request is not refused", () => `${what}: ${code}: ${message}`);
  }

  /**
   * The client closes after a few requests. So a later owner of the shard can learn of those requests only through the
   * move.
   */
  async #runScript(family: string): Promise<void> {
    const { cluster, random } = this.#options;
    const sent = this.#newListener();
    const options = { endpoints: [random.pick(cluster.present).address], onlyEndpoints: random.isLucky(0.5) };
    const client = new Client(options, this.#seams(sent));
    try {
      for (const kind of ["incr", "incr", random.pick(this.#mix)] as const)
        await this.#make(client, kind, family);
    } finally {
      client.close();
    }
    await this.host.sleep(random.below(PAUSE_MS_MAX));
    await this.#sendDuplicate(sent);
  }

  /** Resends a completed write to the group that most recently received shards, or to any other. */
  #sendDuplicate(sent: RepeatedChanges): Promise<void> {
    const { cluster, random } = this.#options;
    const { past, groups } = cluster.ledger.map;
    const group = random.isLucky(0.5)
      ? past.at(-1)?.to
      : random.pick([ROOT_GROUP, ...groups.map(({ id }) => id)]);
    return sent.send(
      random,
      cluster.present.map(({ address }) => address),
      this.#seams(sent),
      group,
    );
  }

  async #keepBackingUp(backupId: number): Promise<never> {
    const { cluster, random } = this.#options;
    // A mark has no key, so every group would execute its duplicate.
    const client = this.#newClient(this.#newListener());
    const backup = new LastingBackup(backupId, {
      client,
      count: (name) => cluster.trace.count(name),
      readMap: async () => (await client.shards.view()).map,
      checkGap: (from, { revisions }) => {
        const { map } = cluster.ledger;
        // The changes of a group end with it. In a move, a backup may also need a group that it has not marked yet.
        const isExplained = Array.from({ length: map.nextGroup }, (_, id) => id as GroupId).some(
          (id) =>
            id !== ROOT_GROUP &&
            (groupOf(map, id) === undefined ||
              isLost(map, id) ||
              cluster.oracleOf(id).compactions.hasOverridden(revisions.get(id) ?? 0)),
        );
        if (!isExplained)
          cluster.oracleOf(ROOT_GROUP).compactions.checkGap(from, revisions.get(ROOT_GROUP) ?? 0);
      },
    });
    for (;;) {
      await backup.cycle().catch(asRefusal);
      await this.host.sleep(random.below(BACKUP_PAUSE_MS_MAX));
    }
  }

  async #keepWatching(): Promise<never> {
    const { cluster, random } = this.#options;
    for (;;) {
      this.watched = new WatchCheck(
        random.pick(["", ...PREFIXES, random.pick(FAMILIES)]),
        cluster.ledger.reference,
      );
      const http = this.#http && random.isLucky(CHANCE.httpWatch) ? this.#http : undefined;
      await (http ? this.#watchOverHttp(http, this.watched) : this.#watch(this.watched)).catch((thrown) => {
        cluster.trace.add(this.host.name, `watch:${asRefusal(thrown).failure.code}`);
        this.#checkRefusal(`the watch of '${this.watched?.prefix}'`, thrown);
      });
      this.watched = undefined;
      await this.host.sleep(random.below(PAUSE_MS_MAX));
    }
  }

  async #watchOverHttp(http: HttpClient, check: WatchCheck): Promise<void> {
    for await (const event of http.watch(check.prefix)) check.onEvent(event);
  }

  /** Occasionally closes the watch, and resumes from its cursor on a client with no cached map. */
  async #watch(check: WatchCheck, cursor?: string): Promise<void> {
    const { cluster, random, hasFaults } = this.#options;
    const client = this.#newClient();
    const watch = client.watch({
      prefix: check.prefix,
      progress: true,
      previous: true,
      ...(cursor === undefined ? {} : { cursor }),
    });
    try {
      for await (const event of watch) {
        check.onEvent(event);
        cluster.trace.count(`watch:${event.kind}`);
        if (!random.isLucky(CHANCE.watchPause) || cluster.scheduler.nowMs < this.#readsUntilMs) continue;
        await this.host.sleep(random.below(PAUSE_MS_MAX));
        if (!hasFaults) this.#readsUntilMs = cluster.scheduler.nowMs + CATCH_UP_MS;
        if (random.isLucky(0.5)) break;
      }
    } finally {
      client.close();
    }
    cluster.trace.add(this.host.name, "watch:resumed", watch.cursor);
    return this.#watch(check, watch.cursor);
  }

  #newClient(listener = this.#duplicates): Client {
    return new Client(
      { endpoints: this.#options.cluster.members.map(({ address }) => address) },
      this.#seams(listener),
    );
  }

  #newListener(): RepeatedChanges {
    return new RepeatedChanges(new ShardAnswers(this.#options.cluster));
  }

  #seams(listener: RepeatedChanges): ClientSystem {
    const seams = this.#options.cluster.seams(this.host);
    return { ...seams, openTransport: tapped(seams.openTransport, listener) };
  }
}

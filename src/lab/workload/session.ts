import { bytesOf } from "../../client/arguments/key-bytes.ts";
import type { Watch } from "../../client/watches/watch.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Address } from "../../core/base/seams.ts";
import type { ApiName } from "../apis/api.ts";
import type { ApiCaller } from "../apis/connection.ts";
import { EtcdClient } from "../apis/etcd-client.ts";
import { HttpClient } from "../apis/http-client.ts";
import { readAtNode } from "../node-client.ts";
import type { MachineWatches } from "../oracles/watch-log.ts";
import { credentialsOf, FIRST_ADMIN } from "../world/encrypted-transport.ts";
import { ApiWork } from "./api-work.ts";
import { BorrowedIds, GUESTS } from "./borrowed-ids.ts";
import { HotWork } from "./hot-work.ts";
import { LARGE_PREFIX, LargeDelete } from "./large-delete.ts";
import { LastingBackup } from "./lasting-backup.ts";
import { PastReads } from "./past-reads.ts";
import { Program, type ProgramContext } from "./program.ts";
import { Reads } from "./reads.ts";
import { asRefusal, TIMEOUT_MS } from "./retries.ts";
import { Watcher, type WatchSource } from "./watcher.ts";
import { Writes } from "./writes.ts";

const API_PAUSE_MS_MAX = 600;
const BACKUP_PAUSE_MS_MAX = 5000;
/** The probability that an operator discards all history just before an incremental backup. */
const UPKEEP_CHANCE = 0.3;
/** The request timeout once the faults have ended. */
const FINAL_TIMEOUT_MS = 10_000;
const CONFIRM_ATTEMPTS = 2;
const CONFIRM_PAUSE_MS = 1000;
/** The read concurrency when reading all keys. */
const READS_AT_ONCE = 16;
/** The factor by which `hurry` shortens a worker's pauses. */
const HURRY = 5;
const OWN_KEY_CHANCE = 0.4;
const READ_BACK_CHANCE = 0.015;
const BURST_WRITES = 2;
const ECHO_CHANCE = 0.03;
const BORROW_CHANCE = 0.02;
const LARGE_DELETE_PAUSE_MS_MAX = 3000;
const ENROLL_TIMEOUT_MS = 1000;
const ENROLL_PAUSE_MS = 100;
/** How often two hot key writes are sent concurrently. */
const PAIR_CHANCE = 0.3;
/** More than a node may send to an unvalidated address, and sometimes more than fits in one datagram. */
const WATCHED_BYTES = [300, 2000] as const;

/** A running application: several workers that share a real client, and a record of all their replies. */
export class Session {
  readonly #program: Program;
  readonly #reads: Reads;
  readonly #writes: Writes;
  readonly #hotWork: HotWork;
  readonly #borrowedIds: BorrowedIds;
  /** Resolves when the principals of this application exist. */
  readonly #enrolled: Promise<unknown>;
  /** The current watch of the library. */
  #watch: Watch | undefined;
  #isStopping = false;
  #isHurried = false;

  /** Must be called within an iteration of the host's process. */
  constructor(context: ProgramContext) {
    this.#program = new Program(context);
    this.#reads = new Reads(this.#program);
    this.#writes = new Writes(this.#program);
    this.#hotWork = new HotWork(this.#program);
    this.#borrowedIds = new BorrowedIds(this.#program);
    const principals = context.principal === "" ? [] : [context.principal, ...GUESTS];
    this.#enrolled = Promise.all(principals.map((id) => this.#enroll(id)));
  }

  /** Whether this process is waiting for a response, which any of its events may deliver. */
  get isWaiting(): boolean {
    return this.#program.isWaiting;
  }

  /** Shortens the workers' pauses from now on. */
  hurry(): void {
    this.#isHurried = true;
  }

  stop(): void {
    this.#isStopping = true;
  }

  /** Called when the process was killed. */
  abandon(): void {
    this.#isStopping = true;
    this.#program.abandon();
  }

  /** Makes requests in a loop. After `stop`, it finishes the current one and returns. */
  async work(worker: string): Promise<void> {
    const { random, keys, workload, host, principal } = this.#program.context;
    const { clients, workersPerClient, ratePerSecond, readShare, burstChance, mixedChance } = workload;
    const pauseMsMax = (2 * 1000 * clients * workersPerClient) / ratePerSecond / (1 - burstChance);
    await this.#enrolled;
    await host.sleep(random.fraction() * pauseMsMax);
    while (!this.#isStopping) {
      await this.#program.untilSilenceEnds();
      const isRead = random.isLucky(readShare);
      if (random.isLucky(mixedChance)) {
        if (isRead) await this.#hotWork.read(worker).catch(asRefusal);
        else if (random.isLucky(PAIR_CHANCE)) await this.#hotWork.changeTwice(worker);
        else await this.#hotWork.change(worker);
      } else if (isRead) {
        const key = random.isLucky(OWN_KEY_CHANCE) ? keys.writable(worker, random) : keys.readable(random);
        await this.#reads.read(worker, key).catch(asRefusal);
      } else await this.#writes.write(worker, keys.writable(worker, random));
      if (random.isLucky(READ_BACK_CHANCE)) await this.#readBack(worker).catch(asRefusal);
      if (random.isLucky(ECHO_CHANCE)) await this.#program.echo();
      if (principal !== "" && random.isLucky(BORROW_CHANCE)) await this.#borrowedIds.borrow();
      const pauseMs = random.fraction() * pauseMsMax;
      if (!random.isLucky(burstChance)) await host.sleep(this.#isHurried ? pauseMs / HURRY : pauseMs);
    }
  }

  /** Runs large deletes in a loop, each with a reader. After `stop`, it finishes the current one and returns. */
  async deleteLargeRanges(): Promise<void> {
    const program = this.#program;
    const { host, count } = program.context;
    const random = program.context.random.fork();
    await this.#enrolled;
    while (!this.#isStopping) {
      await program.untilSilenceEnds();
      const round = new LargeDelete({
        client: program.client,
        prefix: `${LARGE_PREFIX}${program.nextTag()}/`,
        random,
        count,
        onFilled: (key, revision) => new PastReads(program).pollTogether(key, revision),
      });
      await program.call(round.run()).catch(asRefusal);
      await host.sleep(random.below(LARGE_DELETE_PAUSE_MS_MAX));
    }
  }

  /** Runs incremental backups in a loop. After `stop`, it finishes the current one and returns. */
  async backUp(backupId: number): Promise<void> {
    const program = this.#program;
    const random = program.context.random.fork();
    const backup = new LastingBackup(backupId, {
      client: program.client,
      count: program.context.count,
      checkGap: (from, { revisions }) =>
        program.context.listener.compactions.checkGap(from, revisions.get(ROOT_GROUP) ?? 0),
    });
    await this.#enrolled;
    while (!this.#isStopping) {
      await program.untilSilenceEnds();
      if (random.isLucky(UPKEEP_CHANCE)) await this.compactAll();
      await program.call(backup.cycle()).catch(asRefusal);
      await program.context.host.sleep(random.below(BACKUP_PAUSE_MS_MAX));
    }
  }

  /** Runs a watch for the lifetime of the process, with the library or on an API. */
  async watch(watching: MachineWatches, api: ApiName | undefined): Promise<never> {
    const work = api && this.#workOn(api, `${this.#program.name} ${api}`);
    const open: WatchSource["open"] = work ? work.watch.bind(work) : this.#openWatch.bind(this);
    const watcher = new Watcher(
      this.#program,
      watching,
      { isEtcd: api === "etcd", open },
      () => !this.#isStopping,
    );
    await this.#enrolled;
    return watcher.run();
  }

  /** The next watch resumes from its position. */
  async interruptWatch(): Promise<void> {
    this.#watch?.close();
  }

  /** Sends requests to an API until `stop`. */
  async useApi(api: ApiName, worker: string): Promise<void> {
    const { random, host } = this.#program.context;
    const work = this.#workOn(api, worker);
    while (!this.#isStopping) {
      await host.sleep(random.below(API_PAUSE_MS_MAX));
      await work.request().catch(asRefusal);
    }
  }

  /** Returns once the current members have served a request of each kind on an API. */
  async confirmApi(api: ApiName, worker: string): Promise<void> {
    const { context } = this.#program;
    const gateways = context.gateways.filter(({ address }) => context.present().includes(address));
    const work = this.#workOn(api, worker, { ...context, gateways, isPatient: true });
    while ((await work.confirmService().catch(asRefusal)) !== undefined)
      await context.host.sleep(API_PAUSE_MS_MAX);
  }

  /** Contends for the lock of an API in a loop. After `stop`, it gives the lock up and returns. */
  async contend(api: ApiName, worker: string): Promise<void> {
    const { random, host } = this.#program.context;
    const work = this.#workOn(api, worker);
    while (!this.#isStopping) {
      await host.sleep(random.below(API_PAUSE_MS_MAX));
      await work.contend(() => !this.#isStopping).catch(asRefusal);
    }
  }

  /** Observes the lock of an API until `stop`. */
  async observe(api: ApiName, worker: string): Promise<void> {
    const { random, host } = this.#program.context;
    while (!this.#isStopping) {
      await host.sleep(random.below(API_PAUSE_MS_MAX));
      await this.#workOn(api, worker).observe().catch(asRefusal);
    }
  }

  /** Makes a put that must succeed, and a read that must see it. */
  async confirmService(worker: string): Promise<void> {
    const { keys, random, host } = this.#program.context;
    const key = keys.writable(worker, random);
    for (let left = CONFIRM_ATTEMPTS; left > 0; left--) {
      try {
        await this.#writes.put(worker, key, FINAL_TIMEOUT_MS);
        break;
      } catch (thrown) {
        // A client that took cluster time from a node with a skewed clock resynchronizes in the meantime.
        if (asRefusal(thrown).failure.code !== "expired" || left === 1) throw thrown;
        await host.sleep(CONFIRM_PAUSE_MS);
      }
    }
    await this.readAll(worker, [key]);
  }

  /** Rereads each key. Every read must succeed. */
  async readAll(worker: string, keys: readonly string[]): Promise<void> {
    await this.#hotWork.readAll(worker, FINAL_TIMEOUT_MS);
    for (let from = 0; from < keys.length; from += READS_AT_ONCE) {
      const some = keys.slice(from, from + READS_AT_ONCE);
      await Promise.all(some.map((key) => this.#reads.linearizable(worker, key, FINAL_TIMEOUT_MS)));
    }
  }

  /** Modifies a key covered by all watches. Uses another client, so that the watching client stays idle. */
  async changeWatched(): Promise<void> {
    const program = this.#program;
    const { hot, random } = program.context;
    const value = new Uint8Array(random.between(...WATCHED_BYTES));
    await program
      .briefly((client) => program.call(client.put(`${hot.prefix}last`, value)))
      .then(() => program.context.count("situation:change-behind-new-port"), asRefusal);
  }

  /** A linearizable read at one member. The response is verified on receipt. */
  async readAt(address: Address): Promise<void> {
    const program = this.#program;
    const { hot, random, count } = program.context;
    const read = { key: bytesOf(random.pick(hot.keys)), timeoutMs: 1000 };
    count("situation:read-at-stranded-leader");
    await program.call(readAtNode(address, read, program.seams())).catch(asRefusal);
  }

  /** Concurrent writes and a read at one member. */
  async burstAt(member: Address, workers: readonly string[]): Promise<void> {
    const { random, keys } = this.#program.context;
    await this.#enrolled;
    await this.#program.through(member, (client) => {
      const puts = Array.from({ length: BURST_WRITES }, () => {
        const worker = random.pick(workers);
        return this.#writes.put(worker, keys.writable(worker, random), TIMEOUT_MS, client).catch(asRefusal);
      });
      return Promise.all([...puts, this.#program.call(client.get(keys.readable(random))).catch(asRefusal)]);
    });
  }

  /** Discards the history, which the leader would otherwise compact gradually. */
  async compactAll(): Promise<void> {
    const { client, context } = this.#program;
    await this.#program.call(client.compact(context.calls.revisionMax)).catch(asRefusal);
  }

  async handOver(to: string): Promise<void> {
    await this.#program
      .call(this.#program.client.operator.handOver(to, { timeoutMs: 1000 }))
      .catch(asRefusal);
  }

  async setLease(leaseMs: number): Promise<void> {
    const { client, context } = this.#program;
    const refusal = await this.#program
      .call(client.operator.setLeaderLease(leaseMs))
      .then(() => undefined, asRefusal);
    if (refusal === undefined) context.count("operation:configure");
  }

  async finishUpgrade(): Promise<void> {
    const { client, context } = this.#program;
    const refusal = await this.#program
      .call(client.operator.finishUpgrade())
      .then(() => undefined, asRefusal);
    if (refusal === undefined) context.count("situation:upgrade-finished");
  }

  async stand(at: Address): Promise<void> {
    await this.#program.call(this.#program.client.operator.stand(at, { timeoutMs: 1000 })).catch(asRefusal);
  }

  #workOn(api: ApiName, worker: string, caller: ApiCaller = this.#program.context): ApiWork {
    return new ApiWork(
      this.#program,
      api === "http" ? new HttpClient(caller) : new EtcdClient(caller),
      worker,
    );
  }

  #openWatch(prefix: string, from: number | undefined): Watch {
    const options = { prefix, previous: true, progress: true, timeoutMs: TIMEOUT_MS };
    this.#watch = this.#program.client.watch(from === undefined ? options : { ...options, from });
    return this.#watch;
  }

  /** Writes through each member, and reads the key at once with a client that uses quorum reads. */
  async #readBack(worker: string): Promise<void> {
    const { random, keys, present } = this.#program.context;
    await this.#reads.burst(worker, keys.readable(random));
    for (const member of present()) {
      const key = keys.writable(worker, random);
      await this.#program.through(member, (client) => this.#writes.put(worker, key, TIMEOUT_MS, client));
      await this.#reads.linearizable(worker, key, TIMEOUT_MS);
    }
  }

  /** Creates a principal as the initial admin, unless an earlier application already has. */
  async #enroll(id: string): Promise<void> {
    const program = this.#program;
    const { principals, host, crypto } = program.context;
    const role = id === program.context.principal ? "admin" : "read-write";
    const options = {
      role,
      verifier: credentialsOf(id, crypto).secret,
      timeoutMs: ENROLL_TIMEOUT_MS,
    } as const;
    while (!principals.has(id)) {
      const refusal = await program
        .briefly((client) => program.call(client.createPrincipal(id, options), FIRST_ADMIN), FIRST_ADMIN)
        .then(() => undefined, asRefusal);
      if (refusal === undefined || refusal.failure.code === "principal_exists") principals.add(id);
      else await host.sleep(ENROLL_PAUSE_MS);
    }
  }
}

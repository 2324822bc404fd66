// What an API server asks of its store: guarded updates of objects, events whose leases expire, and a watch at each etcd listener.
// Each object has one writer, which repeats an update at the next etcd listener until it knows the outcome. So the guard of every
// update checks that the previous one was kept, and outages only delay the load.

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { present } from "../../../src/core/base/assert.ts";
import { EtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { etcdClientsOf } from "../../framework/clusters/packaged-cluster.ts";

const WRITERS = 20;
const OBJECTS_PER_WRITER = 25;
const OBJECT_BYTES = 4096;
const EVENT_BYTES = 512;
const UPDATES_PER_EVENT = 10;
const EVENT_TTL_SECONDS = 60;
const CALL = { timeoutMs: 15_000 };
const DEFRAGMENT = { timeoutMs: 120_000 };
const RETRY_MS = 500;
const OUTAGE_MS_MAX = 120_000;
/** At the end, the writers and then the watches each have this long to finish. */
const FINISH_MS_MAX = 20_000;

const under = (directory: string) => ({
  key: Buffer.from(`${directory}/`),
  rangeEnd: Buffer.from(`${directory}0`),
});

interface Watcher {
  readonly connection: GrpcClient;
  /** The checksum of each put that it has seen, by revision. */
  readonly seen: Map<number, number>;
  revision: number;
}

export class KubernetesLoad {
  readonly counts = { updates: 0, leases: 0, expired: 0, compactions: 0, retries: 0 };
  readonly #onFault: (fault: string) => void;
  readonly #watchers: readonly Watcher[];
  readonly #writing: Promise<unknown>;
  /** The checksum of each acknowledged value, by revision. */
  readonly #acknowledged = new Map<number, number>();
  /** The revision of each object. */
  readonly #objects = new Map<string, number>();
  #state: "writing" | "finishing" | "closed" = "writing";
  #compactsTo: number | undefined;
  #turn = 0;
  #revision = 0;

  /** Starts `rate` updates a second. */
  constructor(cluster: DevCluster, rate: number, onFault: (fault: string) => void) {
    this.#onFault = onFault;
    this.#watchers = etcdClientsOf(cluster).map((connection) => ({
      connection,
      seen: new Map(),
      revision: 1,
    }));
    for (const watcher of this.#watchers)
      this.#watch(watcher).catch((error) => {
        onFault(`a watch ended: ${error}`);
        // Nothing may wait for it any more.
        watcher.revision = Number.POSITIVE_INFINITY;
      });
    this.#writing = Promise.all(Array.from({ length: WRITERS }, (_, writer) => this.#write(writer, rate)));
  }

  /** The revision of the last acknowledged write. */
  get revision(): number {
    return this.#revision;
  }

  /** Like Kubernetes, compacts up to the revision of the previous call. It spares a watch whose node has just restarted. */
  async compact(): Promise<void> {
    const revision = Math.min(
      this.#compactsTo ?? this.#revision,
      ...this.#watchers.map((watcher) => watcher.revision),
    );
    this.#compactsTo = this.#revision;
    await this.#insist((connection) => connection.call("KV.Compact", { revision }, CALL)).catch((error) => {
      // An attempt whose answer was lost may have done it.
      if (!`${error}`.includes("has been compacted")) throw error;
    });
    this.counts.compactions++;
  }

  async defragment(): Promise<void> {
    for (const { connection } of this.#watchers)
      await this.#insist(() => connection.call("Maintenance.Defragment", {}, DEFRAGMENT));
  }

  /** Stops writing, and looks for the acknowledged writes in the watch and in the replica of each node. */
  async finish(): Promise<void> {
    this.#state = "finishing";
    await Promise.race([this.#writing, sleep(FINISH_MS_MAX, undefined, { ref: false })]);
    const endMs = performance.now() + FINISH_MS_MAX;
    for (const [index, watcher] of this.#watchers.entries()) {
      while (watcher.revision < this.#revision && performance.now() < endMs) await sleep(RETRY_MS);
      const missed = [...this.#acknowledged].filter(([revision, sum]) => watcher.seen.get(revision) !== sum);
      if (missed.length > 0) this.#onFault(`the watch at n${index + 1} missed ${missed.length} writes`);
      const { kvs } = await watcher.connection.call(
        "KV.Range",
        { ...under("/registry/pods"), serializable: true },
        CALL,
      );
      const right = kvs.filter(
        ({ key, value, modRevision }) =>
          this.#objects.get(`${Buffer.from(key)}`) === modRevision &&
          this.#acknowledged.get(modRevision) === crc32(value),
      );
      if (right.length !== this.#objects.size)
        this.#onFault(
          `n${index + 1} has the last value of only ${right.length} of ${this.#objects.size} objects`,
        );
    }
  }

  close(): void {
    this.#state = "closed";
    for (const { connection } of this.#watchers) connection.close();
  }

  /** A writer that was delayed catches up, so that every hour has the same amount of history. */
  async #write(writer: number, rate: number): Promise<void> {
    const startMs = performance.now();
    for (let round = 0; this.#state === "writing"; round++) {
      await sleep(Math.max(0, startMs + ((round * WRITERS + writer) * 1000) / rate - performance.now()));
      try {
        const name = `/registry/pods/${writer}-${round % OBJECTS_PER_WRITER}`;
        this.#objects.set(name, await this.#update(name, randomBytes(OBJECT_BYTES)));
        this.counts.updates++;
        if ((round + writer) % UPDATES_PER_EVENT !== 0) continue;
        const { ID } = await this.#insist((connection) =>
          connection.call("Lease.LeaseGrant", { TTL: EVENT_TTL_SECONDS }, CALL),
        );
        await this.#update(`/registry/events/${writer}-${round}`, randomBytes(EVENT_BYTES), ID);
        this.counts.leases++;
      } catch (error) {
        this.#onFault(`a write failed: ${error}`);
      }
    }
  }

  /** Returns the key's new revision. */
  async #update(name: string, value: Buffer, lease = 0n): Promise<number> {
    const [key, modRevision] = [Buffer.from(name), this.#objects.get(name) ?? 0];
    const request = {
      compare: [{ key, target: "MOD", result: "EQUAL", modRevision }],
      success: [{ requestPut: { key, value, lease } }],
      failure: [{ requestRange: { key } }],
    } as const;
    const { succeeded, header, responses } = await this.#insist((connection) =>
      connection.call("KV.Txn", request, CALL),
    );
    const found = responses[0]?.responseRange?.kvs[0];
    const revision = (succeeded ? header?.revision : found?.modRevision) ?? 0;
    // The guard may fail only because an earlier attempt has written this very value.
    if (succeeded || (found && value.equals(found.value))) this.#acknowledged.set(revision, crc32(value));
    else this.#onFault(`${name} was acknowledged at revision ${modRevision}, but has revision ${revision}`);
    this.#revision = Math.max(this.#revision, revision);
    return revision;
  }

  async #watch(watcher: Watcher): Promise<void> {
    while (this.#state !== "closed") {
      try {
        const stream = watcher.connection.stream("Watch.Watch", { metadata: { hasleader: "true" } });
        const startRevision = watcher.revision + 1;
        stream.send({
          createRequest: { ...under("/registry"), startRevision, prevKv: true, progressNotify: true },
        });
        for await (const { events, canceled, cancelReason } of stream) {
          if (canceled)
            throw new Error(`it was cancelled after revision ${watcher.revision}: ${cancelReason}`);
          const before = watcher.revision;
          for (const { type, kv } of events) {
            const { modRevision, value } = present(kv, "an event has a record");
            if (modRevision <= before) this.#onFault(`a watch got revision ${modRevision} after ${before}`);
            if (type === "PUT") watcher.seen.set(modRevision, crc32(value));
            else if (watcher === this.#watchers[0]) this.counts.expired++;
            watcher.revision = modRevision;
          }
        }
      } catch (error) {
        if (!isOutage(error)) throw error;
      }
      await sleep(RETRY_MS);
    }
  }

  async #insist<Answer>(ask: (connection: GrpcClient) => Promise<Answer>): Promise<Answer> {
    const endMs = performance.now() + OUTAGE_MS_MAX;
    for (let turn = this.#turn++; this.#state !== "closed"; turn++) {
      try {
        return await ask(
          present(this.#watchers[turn % this.#watchers.length], "there are etcd listeners").connection,
        );
      } catch (error) {
        if (!isOutage(error) || performance.now() > endMs) throw error;
        this.counts.retries++;
        await sleep(RETRY_MS);
      }
    }
    throw new Error("the run ended before the answer came");
  }
}

function isOutage(error: unknown): boolean {
  return (
    error instanceof EtcdError &&
    ["Unavailable", "DeadlineExceeded", "Canceled", "ResourceExhausted"].includes(error.code)
  );
}

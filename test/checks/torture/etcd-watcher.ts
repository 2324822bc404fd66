import { setTimeout as sleep } from "node:timers/promises";
import { keyText } from "../../../src/core/kv/key-text.ts";
import type { History, Operation, Violation } from "../../../src/lab/oracles/history/history.ts";
import { decodeTagged } from "../../../src/lab/workload/stored-value.ts";
import { EtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { Event, WatchResponse } from "../../../src/system/etcd-protocol/messages.generated.ts";

const EVERY_KEY = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const PAUSE_MS = 100;
const CATCH_UP_MS_MAX = 60_000;

export type EtcdCounts = Record<"answers" | "events" | "progress" | "resumed", number>;

/** Watches every key through the etcd listeners, from the first revision on, and keeps asking for progress. */
export class EtcdWatcher {
  readonly counts = { events: 0, progress: 0, resumed: 0 };
  readonly #history: History;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  /** The revision of each key's record. */
  readonly #modRevisions = new Map<string, number>();
  /** The tag of each put, or "delete", by revision and key. */
  readonly #seen = new Map<string, string>();
  /** It has all events up to this revision. */
  #revision = 0;
  #fault: string | undefined;

  /** Starts at `connections[first]`, and takes ownership of all of them. */
  constructor(connections: readonly GrpcClient[], first: number, history: History) {
    this.#history = history;
    this.#running = this.#run(connections, first);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  /** Waits until it has caught up, and looks for each acknowledged write among the events. */
  async finalCheck(): Promise<Violation | undefined> {
    const history = this.#history;
    const endMs = performance.now() + CATCH_UP_MS_MAX;
    while (this.#revision < history.revisionMax && this.#fault === undefined) {
      if (performance.now() > endMs) this.#fault = `it stayed at revision ${this.#revision}`;
      await sleep(PAUSE_MS);
    }
    if (this.#fault !== undefined)
      return { key: "", message: `a watcher of the etcd listeners failed: ${this.#fault}` };
    const missed = operationsOf(history).find(({ key, action, outcome }) => {
      if (outcome.kind !== "put" && !(outcome.kind === "deleted" && outcome.deleted)) return false;
      return this.#seen.get(`${outcome.revision} ${key}`) !== (action.kind === "put" ? action.tag : "delete");
    });
    return (
      missed && {
        key: missed.key,
        message: `a watcher of the etcd listeners missed ${JSON.stringify(missed.outcome)}`,
      }
    );
  }

  async #run(connections: readonly GrpcClient[], first: number): Promise<void> {
    for (let attempt = first; !this.#stop.signal.aborted; attempt++) {
      const connection = connections[attempt % connections.length] as GrpcClient;
      await this.#watch(connection).catch((error) => {
        if (!(error instanceof EtcdError && ["Unavailable", "Canceled"].includes(error.code)))
          this.#fault ??= `${error}`;
      });
      connection.close();
      await sleep(PAUSE_MS);
    }
  }

  async #watch(connection: GrpcClient): Promise<void> {
    const stream = connection.stream("Watch.Watch", {
      signal: this.#stop.signal,
      metadata: { hasleader: "true" },
    });
    stream.send({ createRequest: { ...EVERY_KEY, startRevision: this.#revision + 1, prevKv: true } });
    /** For each open progress request, the highest revision that any client had seen before it. */
    const floors: number[] = [];
    const asking = setInterval(() => {
      floors.push(this.#history.revisionMax);
      stream.send({ progressRequest: {} });
    }, 3 * PAUSE_MS);
    try {
      for await (const response of stream) {
        if (response.canceled)
          this.#fault ??= `its watch was cancelled: ${JSON.stringify({ ...response, header: 0 })}`;
        else if (response.created) this.counts.resumed += this.#revision > 0 ? 1 : 0;
        else if (response.events.length > 0) this.#onEvents(response.events);
        else this.#onProgress(response, floors.shift() ?? 0);
      }
    } finally {
      clearInterval(asking);
    }
  }

  #onEvents(events: readonly Event[]): void {
    const before = this.#revision;
    for (const { type, kv, prevKv } of events) {
      const { key: bytes = new Uint8Array(), value = new Uint8Array(), modRevision = 0 } = kv ?? {};
      const key = keyText(bytes);
      // An etcd listener spends the first revision of an empty store. Each later one has events.
      const nextMax = Math.max(this.#revision, 1) + 1;
      if (modRevision <= before || modRevision < this.#revision || modRevision > nextMax)
        this.#fault ??= `it got revision ${modRevision} after ${this.#revision}`;
      if (prevKv?.modRevision !== this.#modRevisions.get(key))
        this.#fault ??= `the event of ${key} at revision ${modRevision} has the wrong previous record`;
      if (type === "PUT") this.#modRevisions.set(key, modRevision);
      else this.#modRevisions.delete(key);
      this.#seen.set(`${modRevision} ${key}`, type === "PUT" ? decodeTagged(value) : "delete");
      this.#revision = modRevision;
      this.counts.events++;
    }
  }

  #onProgress({ header }: WatchResponse, floor: number): void {
    const revision = header?.revision ?? 0;
    this.counts.progress++;
    if (revision < floor)
      this.#fault ??= `it was told revision ${revision}, although a client had seen ${floor}`;
    if (revision !== Math.max(this.#revision, 1))
      this.#fault ??= `it was told revision ${revision} after the events of ${this.#revision}`;
  }
}

/** The answered requests of the etcd listeners' clients, whose names start with `d`, and the sums of the watchers. */
export function etcdCounts(history: History, watchers: readonly EtcdWatcher[]): EtcdCounts {
  const sum = (name: keyof EtcdWatcher["counts"]): number =>
    watchers.reduce((total, { counts }) => total + counts[name], 0);
  const answered = operationsOf(history).filter(
    ({ client, outcome }) => client.startsWith("d") && "revision" in outcome,
  );
  return {
    answers: answered.length,
    events: sum("events"),
    progress: sum("progress"),
    resumed: sum("resumed"),
  };
}

export function operationsOf(history: History): readonly Operation[] {
  return [...history.keys()].flatMap((key) => history.of(key));
}

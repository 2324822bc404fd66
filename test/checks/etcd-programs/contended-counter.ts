import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiServer, KubeObject } from "./api-server.ts";
import { newConfigMaps } from "./kube-objects.ts";
import { eventually } from "./site.ts";

const WRITERS_PER_SERVER = 2;
/** Leaves the processors to the servers. */
const PAUSE_MS = 100;
const GONE = 410;
const CONFLICT = 409;

export interface Servers {
  /** Serves lists and watches from its cache. */
  readonly cached: ApiServer;
  /** Passes each list and watch on to the store. */
  readonly direct: ApiServer;
}

/** A value of the counter, with the number of the update that wrote it. */
interface Step {
  readonly count: number;
  readonly update: number;
}

/** A ConfigMap that writers at both API servers increment, while a watcher at each records every value. */
export class ContendedCounter {
  readonly #servers: Servers;
  readonly #collection: string;
  readonly #confirmed: Step[] = [];
  readonly #refused = new Set<number>();
  readonly #watched: readonly Step[][];
  readonly #writers: readonly Promise<void>[];
  #updates = 0;
  #resumptions = 0;
  #isWriting = true;
  #failure: unknown;

  private constructor(servers: Servers, collection: string, version: string) {
    this.#servers = servers;
    this.#collection = collection;
    const both = [servers.cached, servers.direct];
    this.#writers = both.flatMap((api) => Array.from({ length: WRITERS_PER_SERVER }, () => this.#write(api)));
    this.#watched = both.map((api) => {
      const steps: Step[] = [];
      this.#watch(api, version, steps).catch((error: unknown) => {
        this.#failure ??= error;
      });
      return steps;
    });
  }

  static async start(servers: Servers): Promise<ContendedCounter> {
    const collection = await newConfigMaps(servers.cached, "counter");
    const first = { metadata: { name: "counter" }, data: { count: "0", update: "0" } };
    const { metadata } = await servers.cached.ask("POST", collection, first);
    return new ContendedCounter(servers, collection, metadata.resourceVersion);
  }

  /** Waits for this many more confirmed updates. */
  async advance(updates: number): Promise<void> {
    const goal = this.#confirmed.length + updates;
    await this.#until("the counter advances", () => this.#confirmed.length >= goal);
  }

  /** Stops the writers, checks what everybody saw, and returns a summary. */
  async finish(): Promise<string> {
    this.#isWriting = false;
    await Promise.all(this.#writers);
    const { count } = stepOf(await this.#servers.direct.ask("GET", `${this.#collection}/counter`));
    await this.#until(`both watchers see ${count}`, () =>
      this.#watched.every((steps) => (steps.at(-1)?.count ?? 0) >= count),
    );
    for (const steps of this.#watched) {
      for (const [index, step] of steps.entries()) {
        assert.equal(step.count, index + 1, "a watcher sees every value once and in order");
        assert.ok(!this.#refused.has(step.update), `update ${step.update} was refused, but took effect`);
      }
      for (const step of this.#confirmed)
        assert.deepEqual(steps[step.count - 1], step, "a confirmed update is not lost");
    }
    const [confirmed, refused] = [this.#confirmed.length, this.#refused.size];
    const outcomes = `${confirmed} confirmed, ${refused} in conflict, ${this.#updates - confirmed - refused} unknown`;
    return `the counter is ${count} (updates: ${outcomes}); both watchers saw every value, and resumed ${this.#resumptions} times`;
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await eventually(what, async () => {
      if (this.#failure !== undefined) throw this.#failure;
      return holds();
    });
  }

  async #write(api: ApiServer): Promise<void> {
    const path = `${this.#collection}/counter`;
    while (this.#isWriting) {
      await sleep(PAUSE_MS);
      const read = await api.attempt("GET", path);
      if (read.status !== 200) continue;
      const before: KubeObject = JSON.parse(read.body);
      const step = { count: stepOf(before).count + 1, update: ++this.#updates };
      const data = { count: `${step.count}`, update: `${step.update}` };
      const { status } = await api.attempt("PUT", path, { ...before, data });
      if (status === 200) this.#confirmed.push(step);
      if (status === CONFLICT) this.#refused.add(step.update);
    }
  }

  /** A cache that was filled again has no earlier changes, so the watcher then resumes at the store. */
  async #watch(preferred: ApiServer, from: string, steps: Step[]): Promise<never> {
    const { direct } = this.#servers;
    for (let version = from, api = preferred; ; this.#resumptions++) {
      let isGone = false;
      for await (const { type, object } of api.watch(this.#collection, version)) {
        if (type === "ERROR") {
          isGone = object.code === GONE;
          break;
        }
        steps.push(stepOf(object));
        version = object.metadata.resourceVersion;
      }
      assert.ok(!(isGone && api === direct), `the store has lost the changes after revision ${version}`);
      api = isGone ? direct : preferred;
      await sleep(PAUSE_MS);
    }
  }
}

function stepOf({ data }: KubeObject): Step {
  return { count: Number(data?.["count"]), update: Number(data?.["update"]) };
}

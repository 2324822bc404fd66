import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Way } from "../../test/framework/machines/relay.ts";
import { childrenOf, deviceBytesWritten, memoryOf } from "../../test/framework/processes/process-usage.ts";
import { outputOf } from "../../test/framework/processes/processes.ts";
import { settle as untilIdle } from "../cluster/deferred-work.ts";
import type { BystanderResult } from "../load/etcd-users.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import type { Contender } from "./contender.ts";
import { FAR, joinTime, NEAR, settle } from "./faults.ts";

export const STEPS = ["start", "save", "backup", "restore", "join", "join-far", "shrink"] as const;
const STEP_MS_MAX = 3_600_000;
const SAMPLE_MS = 500;
/** About as much as 20 values of 4 KiB, and no more keys than etcd allows in a transaction. */
const TXN_BYTES = 20 * 4096;
const TXN_KEYS_MAX = 128;

export interface Measurement {
  /** With its unit. */
  readonly what: string;
  /** Undefined if the step did not end in time. */
  readonly value: number | undefined;
}

interface Options {
  readonly keys: number;
  readonly valueBytes: number;
  /** Whether the other client also runs during a start, a restore and a join. Its writes then count as theirs. */
  readonly isLoaded: boolean;
}

/** Fills a cluster once, and then takes it through the steps whose cost grows with its size. */
export class LargeStore {
  readonly #contender: Contender;
  readonly #options: Options;
  #memoryMiB = 0;

  constructor(contender: Contender, options: Options) {
    this.#contender = contender;
    this.#options = options;
  }

  async *measure(chosen: readonly (typeof STEPS)[number][]): AsyncIterable<Measurement> {
    const { cluster } = this.#contender;
    const sampling = setInterval(() => this.#sampleMemory(), SAMPLE_MS).unref();
    const { keys, valueBytes } = this.#options;
    const fillBatchKeys = Math.min(TXN_KEYS_MAX, Math.ceil(TXN_BYTES / valueBytes));
    const value = await seconds(() => cluster.fill({ ...DEFAULT_LOAD, keys, valueBytes, fillBatchKeys }));
    yield { what: "fill in transactions, s", value };
    await this.#rest();
    yield { what: "disk then, MiB", value: await this.#diskMiB() };
    yield this.#memoryOf("fill");
    const steps = {
      start: () => this.#start(),
      save: () => this.#save(),
      backup: () => this.#backUp(),
      restore: () => this.#restore(),
      join: () => this.#join("a new member at 2 ms", NEAR),
      "join-far": () => this.#join("a new member at 30 ms and 1 % loss", FAR),
      shrink: () => this.#defragment(),
    };
    for (const step of STEPS.filter((one) => chosen.includes(one))) {
      yield* steps[step]();
      await this.#rest();
      yield this.#memoryOf(step);
    }
    clearInterval(sampling);
  }

  /** Begins the next step's peak. */
  #memoryOf(step: string): Measurement {
    const value = this.#memoryMiB;
    this.#memoryMiB = 0;
    return { what: `${step}: most memory of a server or tool, without mapped files, MiB`, value };
  }

  async *#start(): AsyncIterable<Measurement> {
    const { cluster, revision } = this.#contender;
    const follower = await cluster.follower();
    const goal = await revision(follower);
    yield* this.#timed("start of a killed follower", async () => {
      await cluster.killServer(follower);
      return seconds(() => {
        cluster.startServer(follower);
        return cluster.waitFor(async () => (await revision(follower)) >= goal, STEP_MS_MAX);
      });
    });
  }

  async *#save(): AsyncIterable<Measurement> {
    const { cluster, etcdctl } = this.#contender;
    const [file, server] = [join(cluster.system.directory, "saved.db"), await cluster.follower()];
    yield* this.#besideClient("etcdctl snapshot save", () => etcdctl(["snapshot", "save", file], server));
    rmSync(file);
  }

  async *#backUp(): AsyncIterable<Measurement> {
    const { cluster, save } = this.#contender;
    const file = join(cluster.system.directory, "saved.snap");
    yield* this.#besideClient("a snapshot in the system's own format", () => save(file));
    rmSync(file);
  }

  async *#restore(): AsyncIterable<Measurement> {
    const { cluster, save, restore } = this.#contender;
    const { directory } = cluster.system;
    const [file, restored] = [join(directory, "saved.snap"), join(directory, "restored")];
    await save(file);
    await this.#rest();
    const before = deviceBytesWritten(directory);
    yield* this.#timed("restore of such a snapshot", () => seconds(() => restore(file, restored)));
    yield {
      what: "restore of such a snapshot: bytes written, to the data",
      value: (deviceBytesWritten(directory) - before) / (this.#options.keys * this.#options.valueBytes),
    };
    for (const path of [file, restored]) rmSync(path, { recursive: true });
  }

  /** The bytes are those of the whole device. */
  async *#join(what: string, way: Way): AsyncIterable<Measurement> {
    const { directory } = this.#contender.cluster.system;
    const before = deviceBytesWritten(directory);
    yield* this.#timed(what, async () => {
      const tookMs = await joinTime(this.#contender, { way, limitMs: STEP_MS_MAX });
      return tookMs && tookMs / 1000;
    });
    await this.#rest();
    const dataBytes = this.#options.keys * this.#options.valueBytes;
    yield {
      what: `${what}: bytes written, to the data`,
      value: (deviceBytesWritten(directory) - before) / dataBytes,
    };
  }

  async *#defragment(): AsyncIterable<Measurement> {
    const { etcdctl, returnSpace } = this.#contender;
    const { keys, valueBytes } = this.#options;
    // The keys of `load/etcd-generator.go`.
    const keyAt = (index: number) =>
      `key:${valueBytes.toString(36).padStart(4, "0")}${`${index}`.padStart(8, "0")}`;
    yield* this.#besideClient("delete nine tenths", () =>
      etcdctl(["del", keyAt(0), keyAt(Math.floor(0.9 * keys))]),
    );
    yield* this.#besideClient("compact, and return the space", returnSpace);
    yield { what: "disk after that, MiB", value: await this.#diskMiB() };
  }

  #besideClient(what: string, step: () => Promise<unknown>): AsyncIterable<Measurement> {
    return this.#timed(what, () => seconds(step), true);
  }

  /** `step` gives its own seconds. Meanwhile another client may renew leases, and make single calls at each server in turn. */
  async *#timed(
    what: string,
    step: () => Promise<Measurement["value"]>,
    hasClient = this.#options.isLoaded,
  ): AsyncIterable<Measurement> {
    if (!hasClient) return yield { what: `${what}, s`, value: await step() };
    const { generator, system } = this.#contender.cluster;
    generator.send("bystand", { endpoints: system.endpoints.join() });
    await generator.read();
    const value = await step();
    generator.mark();
    const { max, errors, leadersChanged } = JSON.parse(await generator.read()) as BystanderResult;
    yield { what: `${what}, s`, value };
    yield { what: `${what}: longest wait of another call, ms`, value: max };
    yield { what: `${what}: failed calls and elections`, value: errors + leadersChanged };
  }

  async #rest(): Promise<void> {
    await settle(this.#contender);
    await untilIdle(this.#contender.cluster, true);
  }

  /** The children of this process are the servers, the newcomer, the tools, and the generator. */
  #sampleMemory(): void {
    const { generator } = this.#contender.cluster;
    for (const child of childrenOf(process.pid).filter((pid) => pid !== generator.pid)) {
      try {
        const mib = [child, ...childrenOf(child)].reduce((sum, pid) => sum + memoryOf(pid).anonymousMiB, 0);
        this.#memoryMiB = Math.max(this.#memoryMiB, mib || 0);
      } catch {
        // The process has just ended.
      }
    }
  }

  async #diskMiB(): Promise<number> {
    const lines = await outputOf([
      "du",
      "--summarize",
      "--block-size=1M",
      ...this.#contender.dataDirectories,
    ]);
    return Math.max(...lines.split("\n").map((line) => Number.parseInt(line, 10)));
  }
}

async function seconds(step: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await step();
  return (performance.now() - startMs) / 1000;
}

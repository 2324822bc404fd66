import { setTimeout as sleep } from "node:timers/promises";
import { openClient } from "../../../src/client/open.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { EtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { etcdClientsOf } from "./packaged-cluster.ts";

const PAUSE_MS = 100;
/** The default of the library, and of etcdctl. */
const CALL = { timeoutMs: 5_000 };
const ENTRY = { key: Buffer.from("steady"), value: Buffer.from("1") };

/**
 * Puts through the library and through each etcd listener, and counts the calls that fail. The loads of the checks wait far
 * longer than users do, so they would hide these failures.
 */
export class SteadyCalls {
  readonly #cluster: DevCluster;
  /** By way and reason. */
  readonly #failures = new Map<string, number>();
  #calls = 0;
  #isHeld = true;
  #running: Promise<unknown> = Promise.resolve();

  constructor(cluster: DevCluster) {
    this.#cluster = cluster;
  }

  /** Calls while `work` lasts, and prints the counts. */
  static async during<Result>(cluster: DevCluster, work: () => Promise<Result>): Promise<Result> {
    const calls = new SteadyCalls(cluster);
    calls.begin();
    try {
      return await work();
    } finally {
      await calls.hold();
      console.log(`steady calls: ${calls.take()}`);
    }
  }

  begin(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#running = Promise.all([
      openClient(this.#cluster.access).then((client) =>
        this.#repeat("the library", () => client.put(ENTRY.key, ENTRY.value, CALL)).finally(() =>
          client.close(),
        ),
      ),
      ...etcdClientsOf(this.#cluster).map((connection, index) =>
        this.#repeat(`etcd listener ${index + 1}`, () => connection.call("KV.Put", ENTRY, CALL)).finally(() =>
          connection.close(),
        ),
      ),
    ]);
  }

  /** Resolves once no call is under way. */
  async hold(): Promise<void> {
    this.#isHeld = true;
    await this.#running;
  }

  /** Describes the calls since the last time. */
  take(): string {
    const failed = [...this.#failures.values()].reduce((sum, count) => sum + count, 0);
    const parts = [...this.#failures].sort().map(([what, count]) => `; ${count} at ${what}`);
    const text = `${failed} of ${this.#calls} failed${parts.join("")}`;
    this.#failures.clear();
    this.#calls = 0;
    return text;
  }

  async #repeat(way: string, call: () => Promise<unknown>): Promise<void> {
    while (!this.#isHeld) {
      await call().catch((error: unknown) => {
        const what = `${way} (${reasonOf(error)})`;
        this.#failures.set(what, (this.#failures.get(what) ?? 0) + 1);
      });
      this.#calls++;
      await sleep(PAUSE_MS);
    }
  }
}

/** An etcd listener's own refusal and a dead etcd listener have the same code, so this keeps the refusal's text. */
function reasonOf(error: unknown): string {
  if (error instanceof EtcdError) return error.message.startsWith("etcdserver") ? error.message : error.code;
  return error instanceof KvdError ? error.failure.code : String(error);
}

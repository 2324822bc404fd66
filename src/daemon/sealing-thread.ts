import { Worker } from "node:worker_threads";
import { present } from "../base/assert.ts";
import type { Address, Network, Timer, Timers } from "../base/seams.ts";
import { VERSION } from "../cli/version.ts";
import type { Sealer, Unsealed } from "../transport/packets/protection.ts";
import { addPacket, BATCH_BYTES, packetAt, type SealingBatch } from "./sealing-batch.ts";

const WORKER = new URL("./sealing-worker.js", import.meta.url);
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 2, codeRangeSizeMb: 16 };
/** A thread has a heap of its own, so it ends after one or two of these periods without a packet. */
const IDLE_MS = 10_000;

/** A batch, and where each of its packets goes. */
interface Parcel {
  readonly batch: SealingBatch;
  readonly addresses: Address[];
}

/**
 * Encrypts the packets of snapshots in a thread of their own; that of the state would hold them up for a whole commit. One
 * batch is there at a time, while the next ones fill. The links' windows bound how many wait.
 */
export class SealingThread implements Sealer {
  readonly #network: Pick<Network, "send">;
  readonly #timers: Pick<Timers, "every">;
  readonly #script: URL;
  #phase: "absent" | "starting" | "idle" | "sealing" | "closed" = "absent";
  #worker: Worker | undefined;
  #idleTimer: Timer | undefined;
  #wasUsed = false;
  /** Oldest first. The thread has the first one while it is sealing. */
  readonly #parcels: Parcel[] = [];
  readonly #spare: SealingBatch["bytes"][] = [];

  constructor(network: Pick<Network, "send">, timers: Pick<Timers, "every">, script = WORKER) {
    this.#network = network;
    this.#timers = timers;
    this.#script = script;
  }

  takes(to: Address, isBackground: boolean): boolean {
    // A link keeps the object of its address.
    if (!isBackground) return this.#parcels.some(({ addresses }) => addresses.includes(to));
    if (this.#phase === "absent") this.#start();
    return this.#phase === "idle" || this.#phase === "sealing";
  }

  send(to: Address, unsealed: Unsealed): void {
    const parcels = this.#parcels;
    if (parcels.length === 0) queueMicrotask(() => this.#handOver());
    let parcel = this.#phase === "sealing" && parcels.length === 1 ? undefined : parcels.at(-1);
    while (parcel === undefined || !addPacket(parcel.batch, unsealed)) {
      const bytes = this.#spare.pop() ?? new Uint8Array(BATCH_BYTES);
      parcel = { batch: { bytes, ends: [], keys: [] }, addresses: [] };
      parcels.push(parcel);
    }
    parcel.addresses.push(to);
  }

  /** Waiting packets are lost. */
  close(): void {
    this.#end("closed");
  }

  #start(): void {
    this.#phase = "starting";
    try {
      this.#worker = new Worker(this.#script, {
        workerData: { version: VERSION },
        resourceLimits: WORKER_LIMITS,
        execArgv: [],
      });
    } catch (error) {
      return this.#fail(error);
    }
    this.#worker.once("error", (error) => this.#fail(error));
    this.#worker.on("message", (answer: SealingBatch | "ready") => {
      if (answer !== "ready") this.#transmit(answer);
      this.#phase = "idle";
      this.#wasUsed = true;
      this.#handOver();
    });
    this.#idleTimer = this.#timers.every(IDLE_MS, () => {
      if (this.#phase === "idle" && !this.#wasUsed) this.#end("absent");
      this.#wasUsed = false;
    });
  }

  #handOver(): void {
    const batch = this.#parcels[0]?.batch;
    if (this.#phase !== "idle" || batch === undefined) return;
    this.#phase = "sealing";
    this.#worker?.postMessage(batch, [batch.bytes.buffer]);
  }

  #transmit(batch: SealingBatch): void {
    const { addresses } = present(this.#parcels.shift(), "the thread answers what it was given");
    for (const [index, to] of addresses.entries()) this.#network.send(to, packetAt(batch, index));
    this.#spare.push(batch.bytes);
  }

  /** The waiting packets are lost, which the transport mends. */
  #fail(error: unknown): void {
    process.emitWarning(`the main thread now encrypts snapshots, because their thread has failed: ${error}`);
    this.close();
  }

  #end(phase: "absent" | "closed"): void {
    this.#phase = phase;
    this.#idleTimer?.cancel();
    void this.#worker?.removeAllListeners("message").terminate();
    this.#worker = undefined;
    this.#parcels.length = 0;
    this.#spare.length = 0;
  }
}

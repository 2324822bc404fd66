import type { Operation, Result } from "../../core/kv/command.ts";

export const HOT_PREFIX = "m/";
/** Few keys, so that requests conflict; all under one prefix, so that ranges hold several of them. */
const KEY_COUNT = 6;
/** The number of recent leases kept for later requests. Some will have ended by then. */
const LEASES_MAX = 3;

/** The newest record of a key that any application has received. */
export interface KnownRecord {
  readonly value: Uint8Array;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
}

/** The keys on which all applications run every kind of operation, with the newest record that any of them has seen. */
export class HotKeys {
  readonly prefix: string;
  readonly keys: readonly string[];
  readonly #told = new Map<string, KnownRecord>();
  #leases: readonly number[] = [];

  constructor(prefix = HOT_PREFIX) {
    this.prefix = prefix;
    this.keys = Array.from({ length: KEY_COUNT }, (_, at) => `${prefix}${at + 1}`);
  }

  get leases(): readonly number[] {
    return this.#leases;
  }

  told(key: string): KnownRecord | undefined {
    return this.#told.get(key);
  }

  learn(key: string, told: KnownRecord): void {
    const known = this.#told.get(key);
    if (known === undefined || known.modRevision < told.modRevision) this.#told.set(key, told);
  }

  /** Updates the known state from a write's result. */
  onResult(operation: Operation, result: Result): void {
    if (result.kind === "lease-grant") this.granted(result.leaseId);
    if (operation.kind === "put" && result.kind === "put") {
      const { createRevision, version, revision } = result;
      const told = { value: operation.value, modRevision: revision, createRevision, version };
      this.learn(new TextDecoder().decode(operation.key), told);
    }
    if (operation.kind === "modify" && result.kind === "modify" && result.value !== undefined)
      this.learn(new TextDecoder().decode(operation.key), { ...result, value: result.value });
  }

  granted(leaseId: number): void {
    this.#leases = [...this.#leases, leaseId].slice(-LEASES_MAX);
  }
}

import type { WatchEvent } from "../../client/replies.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import type { Acquired, Cleared, Listed, Swap, Swapped } from "../oracles/api-answers.ts";
import type { Outcome } from "../oracles/history/history.ts";
import { demand } from "../oracles/violation.ts";
import type { ApiCaller } from "./connection.ts";

export const API_NAMES = ["http", "etcd"] as const;
export type ApiName = (typeof API_NAMES)[number];

/** The timeouts of a request. Most are patient; the others end before an election does, or even before a usual reply. */
const TIMEOUTS_MS = [3000, 3000, 3000, 3000, 500, 100, 10] as const;
/** A stream that is silent for this long is resumed on another node. */
export const STREAM_TIMEOUT_MS = 6000;
/** The pause before a watch resumes. */
export const RESUME_MS = 100;
/** How often a stream is cut after a message. */
export const CUT_CHANCE = 0.05;

/** A watched prefix that ends in a digit stands for that key alone, which a node looks up instead of scanning. */
export function isOneKey(prefix: string): boolean {
  return /\d$/.test(prefix);
}

/** Call for a refusal that blames the request. Only a feature that awaits the upgrade explains one. */
export function onMisuse(message: string): void {
  demand(message.includes("kvadm upgrade status"), "a valid request is not refused", () => message);
}

export function drawTimeoutMs({ random, isPatient }: ApiCaller): number {
  return isPatient ? TIMEOUTS_MS[0] : random.pick(TIMEOUTS_MS);
}

/**
 * A client of the HTTP or the etcd API, which follows the guide of that API. Each request goes to a random node. Methods reject with
 * a KvdError, whose outcome is what the guide lets the client conclude.
 */
export interface Api {
  readonly name: ApiName;
  get(key: string): Promise<{ readonly record: KeyRecord | undefined; readonly revision: number }>;
  put(key: string, value: Uint8Array): Promise<Extract<Outcome, { kind: "put" }>>;
  delete(key: string): Promise<Extract<Outcome, { kind: "deleted" }>>;
  /** With `seen`, it may use a weaker consistency level, if that is sure to include this revision. */
  list(prefix: string, seen?: number): Promise<Listed>;
  swap(swap: Swap): Promise<Swapped>;
  /** Deletes all keys with the prefix. */
  clear(prefix: string): Promise<Cleared>;
  /** Reports the changes from a revision on, and resumes after each retryable failure. */
  watch(prefix: string, from: number): AsyncIterable<WatchEvent>;
  grant(leaseId: number, ttlMs: number): Promise<unknown>;
  renew(leaseId: number): Promise<unknown>;
  revoke(leaseId: number): Promise<unknown>;
  /** One attempt, as a lock or as an election. */
  acquire(name: string, leaseId: number): Promise<Acquired>;
  release(acquired: Acquired): Promise<unknown>;
  /** Yields the fencing token of each holder that one stream reports. */
  observe(name: string): AsyncIterable<number>;
}

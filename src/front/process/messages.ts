import type { HeapSpaceInfo } from "node:v8";
import type { Address } from "../../core/base/seams.ts";
import type { Durations } from "../../core/base/time-buckets.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import type { Log } from "../../node/runtime/log.ts";
import type { EtcdConfig } from "../../node/settings/etcd-config.ts";
import type { HttpConfig } from "../../node/settings/http-config.ts";
import type { NodeView } from "../etcd/server/local-node.ts";

/** The front's file descriptor of the stream that carries its requests. The messages below have a channel of their own. */
export const STREAM_DESCRIPTOR = 4;

/** At least one of `http` and `etcd` is set. */
export interface FrontSetup {
  readonly http: HttpConfig | undefined;
  readonly etcd: EtcdConfig | undefined;
  /** The node's name, and its UDP address. */
  readonly node: string;
  readonly address: Address;
  /** The door keeps a temporary file there while it sends a snapshot. */
  readonly dataDirectory: string;
  /** The token of the node's local principal. Undefined for a plain node. */
  readonly key: string | undefined;
}

/**
 * How often the front asks for a view, which the node takes as a sign of life. The door follows the node's state closely.
 * HTTP asks by itself when it needs a current view, and each question wakes both processes.
 */
export function lookMsOf({ etcd }: FrontSetup): number {
  return etcd === undefined ? 2_000 : 500;
}

/** The figures of the node's process that only it can read. */
export interface ProcessReport {
  readonly pid: number;
  readonly startedMs: number;
  readonly cpu: NodeJS.CpuUsage;
  readonly memory: NodeJS.MemoryUsage;
  readonly spaces: readonly HeapSpaceInfo[];
  /** The type of each thing that keeps the event loop alive. */
  readonly active: Readonly<Record<"handles" | "requests" | "resources", readonly string[]>>;
  /** How long the report waited for the next pass of the event loop. */
  readonly lagMs: number;
  /** Statistics of the loop's delays since the previous report, by name. */
  readonly delaysMs: Readonly<Record<string, number>>;
  /** Garbage collections, by kind. */
  readonly collections: ReadonlyMap<string, Pick<Durations, "counts" | "sumMs">>;
}

/** What the front can ask its node. The questions bypass the node's router, so they do not wake a quiescent cluster. */
export interface Answers {
  readonly view: NodeView;
  /** With its measures. */
  readonly status: NodeStatus;
  readonly process: ProcessReport;
}

export type Topic = keyof Answers;

export type ToFront =
  | { readonly kind: "open"; readonly setup: FrontSetup }
  | { readonly kind: "answer"; readonly topic: Topic; readonly answer: Answers[Topic] }
  | { readonly kind: "principals-changed" }
  | { readonly kind: "close" };

export type FromFront =
  | { readonly kind: "listening" }
  | { readonly kind: "failed"; readonly code: string; readonly reason: string }
  /** `figures` and `alarms` are for the node's status. The alarms are all that last, by subject. */
  | {
      readonly kind: "ask";
      readonly topic: Topic;
      readonly figures: ReadonlyMap<string, number>;
      readonly alarms: ReadonlyMap<string, string>;
    }
  | { readonly kind: "log"; readonly line: Parameters<Log> };

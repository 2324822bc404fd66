import type { HeapSpaceInfo } from "node:v8";
import type { Metrics } from "../../core/base/metrics.ts";
import type { Address } from "../../core/base/seams.ts";
import type { Durations } from "../../core/base/time-buckets.ts";
import type { StoredPrincipal } from "../../core/kv/access/principals.ts";
import type { Alarm } from "../../core/wire/alarm.ts";
import type { Api, ListenerReport } from "../../core/wire/health-messages.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import type { Log } from "../runtime/base/log.ts";
import type { EtcdConfig } from "../settings/etcd-config.ts";
import type { HttpConfig } from "../settings/http-config.ts";

/** The file descriptor of the gateway's request stream. The messages below use a separate channel. */
export const STREAM_DESCRIPTOR = 4;

export type GatewayAlarm = Pick<Alarm, "kind" | "text">;

/** The states of the open listeners. */
export type ListenerStates = ReadonlyMap<Api, ListenerReport["state"]>;

/** At least one of `http` and `etcd` is set. */
export interface GatewayProcessSetup {
  readonly http: HttpConfig | undefined;
  readonly etcd: EtcdConfig | undefined;
  /** The node's name, and its UDP address. */
  readonly node: string;
  readonly address: Address;
  /** The etcd listener keeps a temporary file there while it sends a snapshot. */
  readonly dataDirectory: string;
  /** The token of the node's local principal. Undefined for an unencrypted node. */
  readonly key: string | undefined;
  /** Whether this process replaces one that has ended. */
  readonly isRestart?: boolean;
}

export const OTHER_VERSION =
  "another version of kvd was installed, so the HTTP and etcd APIs are unavailable: restart the node";

/** The interval between `pulse` messages. The gateway replies with a `report`, so each side can detect a hang. */
export const PULSE_MS = 1_000;

export interface EtcdApiMember {
  readonly id: number;
  readonly name: string;
  /** Its UDP address, `HOST:PORT`. */
  readonly endpoint: string;
  /** The same with an IP address. Undefined while its host name has not been resolved. */
  readonly resolved: Address | undefined;
  readonly isLearner: boolean;
  /** The URL of its etcd listener. Undefined if it has none, or has never been up. */
  readonly url: string | undefined;
}

/** The node state that is sent to the gateway. */
export interface NodeView {
  readonly status: NodeStatus;
  readonly members: readonly EtcdApiMember[];
  /** Whether writes would be rejected for lack of space. */
  readonly isFull: boolean;
  /** Whether disk problems prevent the node from keeping up with the cluster. */
  readonly isLeftBehind: boolean;
  /** Undefined if they are the same as in the previous view. */
  readonly principals: readonly StoredPrincipal[] | undefined;
  /** The keys for the etcd listener's login tokens, active key first. */
  readonly loginKeys: readonly Uint8Array[];
  /** Authenticates the hellos that the gateway relays. */
  readonly relayKey: Uint8Array;
  readonly principalsAgeMs: number | undefined;
}

/** Process metrics that only the node itself can read. */
export interface ProcessReport {
  readonly pid: number;
  readonly startedMs: number;
  /** Linux only. Once a process has changed its user, no other may list its descriptors. */
  readonly openFiles: number | undefined;
  readonly cpu: NodeJS.CpuUsage;
  readonly memory: NodeJS.MemoryUsage;
  readonly spaces: readonly HeapSpaceInfo[];
  /** The types of the resources that keep the event loop alive. */
  readonly active: Readonly<Record<"handles" | "requests" | "resources", readonly string[]>>;
  /** The event loop delay observed by this report. */
  readonly lagMs: number;
  /** Event loop delay statistics since the previous report, by name. */
  readonly delaysMs: Readonly<Record<string, number>>;
  /** Garbage collections, by kind. */
  readonly collections: ReadonlyMap<string, Pick<Durations, "counts" | "sumMs">>;
}

/** Queries from the gateway to its node. They bypass the router, so they do not wake a quiescent cluster. */
export interface Answers {
  readonly view: NodeView;
  /** Includes metrics. */
  readonly status: NodeStatus;
  readonly process: ProcessReport;
}

export type Topic = keyof Answers;

export type ToGateway =
  /** An upgrade may have replaced the gateway's files. So every release has to understand `open`, `same-version` and `failed`. */
  | { readonly kind: "open"; readonly version: string; readonly setup: GatewayProcessSetup }
  | { readonly kind: "answer"; readonly topic: Topic; readonly answer: Answers[Topic] }
  /** The last view is stale. The gateway requests a new one, because it can only measure a view's age on its own clock. */
  | { readonly kind: "news" }
  | { readonly kind: "pulse" }
  | { readonly kind: "close" };

export type FromGateway =
  | { readonly kind: "same-version" }
  | { readonly kind: "listening" }
  | { readonly kind: "failed"; readonly code: string; readonly reason: string }
  | { readonly kind: "ask"; readonly topic: Topic }
  /** `figures` and `alarms` appear in the node's status. `alarms` lists all active alarms by subject. */
  | {
      readonly kind: "report";
      readonly figures: Metrics;
      readonly listeners: ListenerStates;
      readonly alarms: ReadonlyMap<string, GatewayAlarm>;
    }
  | { readonly kind: "log"; readonly line: Parameters<Log> };

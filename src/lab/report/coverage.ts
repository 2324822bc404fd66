import { OPERATION_KINDS, type Operation } from "../../core/kv/command.ts";
import { STORAGE_PATHS } from "../../node/storage/sizes.ts";
import { API_NAMES } from "../apis/api.ts";
import { ETCD_METHODS } from "../apis/etcd-requests.ts";
import { HTTP_ROUTES } from "../apis/http-requests.ts";
import { EXECUTED_REFUSALS } from "../oracles/changes.ts";
import { RARE_EVENTS } from "../shards/plan.ts";
import { ORDERS } from "../shards/random-operator.ts";
import { REQUESTS } from "../shards/requests.ts";
import { DELETE_READERS } from "../workload/large-delete.ts";
import { CRASH_POINTS } from "../world/crash-points.ts";
import { JOURNAL_FAULTS } from "../world/disk-damage.ts";
import { PAYLOAD_NAMES } from "../world/payload-names.ts";
import { BOUND_NAMES } from "../world/small-bounds.ts";
import { FAULTS, FINAL } from "../world/swarm-plan.ts";

/** An event that a run should cover, and how often it occurred. */
export interface Covered {
  readonly name: string;
  readonly count: number;
}

/** The counters of one kind, in report order. */
export interface CoverageGroup {
  readonly title: string;
  readonly covered: readonly Covered[];
}

/** Operations whose variants are counted separately. */
const FORMS: { readonly [Kind in Operation["kind"]]?: readonly string[] } = {
  put: ["put", "put-if"],
  delete: ["delete", "delete-if"],
  modify: ["incr", "max", "min", "append", "prepend", "set-if-absent", "cas", "json-merge"],
};
const ANSWERED = [...OPERATION_KINDS.flatMap((kind) => FORMS[kind] ?? [kind]), "ended", "unknown"];
const READS = ["stale", "past", "past-range", "history", "changes", "forgotten", "ahead"];

const SITUATIONS = [
  "repeat-under-its-id",
  "upgrade-finished",
  "told-not-applied",
  "borrowed-id-same-command",
  "borrowed-id-other-command",
  "borrowed-id-colliding-command",
  "borrowed-id-colliding-own-command",
  "bare-majority",
  "bare-majority-far-behind",
  "bare-majority-starting",
  "cluster-rests",
  "fault-while-resting",
  "fault-after-resting",
  "change-behind-new-port",
  "read-at-stranded-leader",
  "follower-counts-votes",
  "packets-joined",
  "large-value",
  ...DELETE_READERS.map((reader) => `${reader}-in-large-delete`),
  "install-under-watch",
  "link-aged-while-roaming",
  "connection-abandoned",
  "keyed-write-replayed",
  "long-poll",
  "stream-resumed-inside-revision",
  ...API_NAMES.map((api) => `lock-over-${api}`),
];

const payloads = (prefix: string): readonly string[] =>
  PAYLOAD_NAMES.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));

/** Each group's counter prefix and expected counter names. */
type Expected = readonly {
  readonly title: string;
  readonly prefix: string;
  readonly names: readonly string[];
}[];

const GROUPS: Expected = [
  { title: "faults", prefix: "fault:", names: FAULTS },
  { title: "rare situations", prefix: "situation:", names: SITUATIONS },
  { title: "paths of the storage", prefix: "storage:", names: STORAGE_PATHS },
  { title: "limits reached", prefix: "limit:", names: BOUND_NAMES },
  { title: "the storage trial", prefix: "trial:", names: [...JOURNAL_FAULTS, ...STORAGE_PATHS] },
  { title: "crash points passed", prefix: "passed:", names: CRASH_POINTS },
  { title: "processes killed at", prefix: "killed:", names: CRASH_POINTS },
  { title: "messages between members", prefix: "message:", names: payloads("message:") },
  { title: "operations answered", prefix: "operation:", names: ANSWERED },
  { title: "HTTP requests", prefix: "http:", names: HTTP_ROUTES },
  { title: "etcd requests", prefix: "etcd:", names: ETCD_METHODS },
  { title: "reads of what was", prefix: "read:", names: READS },
  { title: "refusals by the log", prefix: "refusal:", names: [...EXECUTED_REFUSALS] },
  { title: "requests of clients", prefix: "request:", names: payloads("request:") },
  { title: "replies to clients", prefix: "reply:", names: payloads("reply:") },
];

/** These cannot occur without shards. */
const OF_SHARDS = [
  "operation:change-map",
  "operation:repair-map",
  "operation:move-step",
  "operation:delete-shards",
  "message:rest",
  "request:group",
  "request:map",
  "request:copyPage",
  "reply:shards",
  "limit:shardScanRows",
  "limit:copyPageKeys",
  "limit:copyPageBytes",
  "limit:copyPageWork",
];

/** The other operations and the crash points are covered by unsharded runs. */
const SHARD_GROUPS: Expected = [
  {
    title: "faults",
    prefix: "fault:",
    names: [...FAULTS.filter((fault) => !FINAL.has(fault)), "root-outage"],
  },
  { title: "paths of the storage", prefix: "storage:", names: STORAGE_PATHS },
  { title: "limits reached", prefix: "limit:", names: BOUND_NAMES },
  {
    title: "rare events",
    prefix: "rare:",
    names: [
      ...RARE_EVENTS,
      "promote-learner",
      "recover-group",
      "abandon-group",
      "restore",
      "restore-after-lost-group",
      "second-restore",
    ],
  },
  { title: "orders of the operator", prefix: "order:", names: ORDERS },
  {
    title: "steps of moves",
    prefix: "move:",
    names: ["offered", "copying", "released", "adopted", "forgetting", "forgotten"],
  },
  { title: "calls answered", prefix: "call:", names: REQUESTS },
  { title: "HTTP requests", prefix: "http:", names: [] },
  { title: "calls failed", prefix: "failed:", names: [] },
  {
    title: "not executed by the log",
    prefix: "refusal:",
    names: ["moved", "repeated", "acknowledged", "expired"],
  },
  { title: "messages between members", prefix: "message:", names: payloads("message:") },
];

/** A run's counters by group. Known counters that were never incremented are listed as 0. */
export function coverageOf(counts: ReadonlyMap<string, number>, hasShards = false): readonly CoverageGroup[] {
  const groups = (hasShards ? SHARD_GROUPS : GROUPS).map(({ title, prefix, names }) => {
    const found = [...counts.keys()]
      .filter((key) => key.startsWith(prefix))
      .map((key) => key.slice(prefix.length));
    const expected = names.filter((name) => hasShards || !OF_SHARDS.includes(prefix + name));
    const all = [...new Set([...expected, ...found.sort()])];
    return { title, covered: all.map((name) => ({ name, count: counts.get(`${prefix}${name}`) ?? 0 })) };
  });
  return [...groups, eventsOf(counts)];
}

/** The counts that belong to no other group. */
export function eventsOf(counts: ReadonlyMap<string, number>): CoverageGroup {
  const others = [...counts]
    .filter(([key]) => ![...GROUPS, ...SHARD_GROUPS].some(({ prefix }) => key.startsWith(prefix)))
    .sort();
  return { title: "events", covered: others.map(([name, count]) => ({ name, count })) };
}

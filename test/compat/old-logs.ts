// For each rule that a log may predate, a short log from before the rule whose rows the rule would change.

import {
  CLUSTER_0_2,
  CLUSTER_0_3,
  CLUSTER_0_4,
  CLUSTER_0_5,
  CLUSTER_0_6,
  CLUSTER_0_8,
  CLUSTER_0_9,
  type ClusterVersion,
  type Rule,
} from "../../src/core/base/cluster-version.ts";
import { BALLOT_ZERO, type GroupId } from "../../src/core/base/ids.ts";
import { SLOT_KEYS_MAX } from "../../src/core/base/limits.ts";
import type { Operation } from "../../src/core/kv/command.ts";
import { encodeBindings } from "../../src/core/kv/exactly-once/bindings.ts";
import { FRESH_META, type MachineMeta } from "../../src/core/kv/state.ts";
import { encodeBatch, encodeCommand } from "../../src/core/wire/commands/command-codec.ts";
import { command, delRange, modify, put, putAll, text, txn } from "../framework/fixtures/test-state.ts";
import { bal } from "../framework/storage/storage-fixture.ts";

export interface OldLog {
  readonly version: ClusterVersion;
  /** The commands of each slot. Slots are a second apart, and the first one precedes cluster time. */
  readonly slots: readonly (readonly Operation[])[];
  readonly group?: GroupId;
  readonly meta?: MachineMeta;
  /** What 0.12.0 stores for this log. */
  readonly digest: string;
}

const START_MS = 1_800_000_000_000;
const LOCK = "job/0000000000000007";
const NOTED: Operation = { kind: "note-backup", untilMs: START_MS, name: "daily" };

const grant = (leaseId: number, ttlMs = 60_000, owner?: string): Operation => ({
  kind: "lease-grant",
  leaseId,
  ttlMs,
  ...(owner && { owner }),
});
const leased = (key: string, leaseId: number) =>
  ({ ...put(key, ""), lifetime: { kind: "lease", leaseId } }) as Operation;
const create = (id: string, role: "read-write" | "none"): Operation => ({
  kind: "principal-create",
  id,
  role,
  prefix: text(""),
  verifier: new Uint8Array(32),
});
const restored = (revision: number): MachineMeta => ({ ...FRESH_META, revision, mustSkip: true });
const thousand = (_: unknown, part: number) => [
  putAll(Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`k${part + 10}${at + 1000}`, ""]))),
];

export const OLD_LOGS = {
  "large-values": {
    version: CLUSTER_0_2,
    slots: [[], [put("a", "x".repeat(2 ** 20)), modify("a", { kind: "append", argument: text("y") })]],
    digest: "4951be7839de",
  },
  "bound-requests": { version: CLUSTER_0_2, slots: [[], [put("a", "1")]], digest: "69565ff3960d" },
  "audit-trail": { version: CLUSTER_0_2, slots: [[], [create("web", "read-write")]], digest: "fb200000079b" },
  "timed-changes": { version: CLUSTER_0_2, slots: [[], [put("a", "1"), put("a", "2")]], digest: "5659d049b97c" },
  "disowned-leases": {
    version: CLUSTER_0_2,
    slots: [[], [grant(7, 60_000, "web")], [create("web", "read-write")]],
    digest: "4184f1ddad2e",
  },
  "large-transactions": {
    version: CLUSTER_0_3,
    slots: [
      [],
      ...Array.from({ length: 1 + SLOT_KEYS_MAX / 1000 }, thousand),
      [txn({ steps: [{ kind: "delete-range", start: text("k"), end: text("l") }] })],
    ],
    digest: "92b061ec8bad",
  },
  "postponed-leases": { version: CLUSTER_0_3, slots: [[grant(7), leased("a", 7)], []], digest: "978ab098be35" },
  "atomic-lease-end": {
    version: CLUSTER_0_4,
    slots: [
      [],
      [grant(7, 1000), leased("a", 7), leased("b", 7)],
      // It leaves room in its slot for one key to expire.
      [delRange("x", "y", { kind: "up-to", keys: SLOT_KEYS_MAX - 1 })],
    ],
    digest: "d1dd0b656e6f",
  },
  "etcd-lease-rights": {
    version: CLUSTER_0_4,
    slots: [
      [],
      [create("web", "none"), grant(7), leased("a", 7)],
      [{ kind: "lease-keep-alive", leaseId: 7, owner: "web" }],
    ],
    digest: "a0f57b1e5f8f",
  },
  "access-revision": { version: CLUSTER_0_4, slots: [[], [create("web", "none")]], digest: "097e068d87ea" },
  "group-side-logs": {
    version: CLUSTER_0_4,
    group: 1 as GroupId,
    slots: [[], [{ kind: "note-backup", untilMs: 0 }]],
    digest: "356d899ea86e",
  },
  "short-revisions": { version: CLUSTER_0_5, meta: restored(9), slots: [[]], digest: "9695f77c240a" },
  "revision-per-lease": {
    version: CLUSTER_0_6,
    slots: [[], [grant(7, 1000), grant(8, 1000), leased("a", 7), leased("b", 8)], []],
    digest: "411737eca643",
  },
  "watched-backups": { version: CLUSTER_0_6, slots: [[], [NOTED]], digest: "45c0eff68be0" },
  "overwritten-locks": {
    version: CLUSTER_0_8,
    slots: [
      [],
      [grant(7), leased(LOCK, 7), put(LOCK, "")],
      [{ ...put("a", ""), fence: { key: text(LOCK), token: 1 } } as Operation, leased(LOCK, 7)],
    ],
    digest: "da6ec1865857",
  },
  "expected-backups": {
    version: CLUSTER_0_8,
    slots: [[], [NOTED], [{ kind: "retire-backup", name: "daily" }]],
    digest: "d522cd0da5d6",
  },
  "sixteen-digit-restores": { version: CLUSTER_0_9, meta: restored(1.7e15), slots: [[]], digest: "9da79ae087fb" },
} satisfies Partial<Record<Rule, OldLog>>;

/** The log's batches, in base64. */
export function batchesOf({ version, slots }: OldLog): readonly string[] {
  let sequence = 0;
  return slots.map((operations, at) => {
    const stampMs = at === 0 ? 0 : START_MS + at * 1000;
    const head = {
      stampMs,
      wallMs: START_MS + at * 1000,
      stampBallot: at === 0 ? BALLOT_ZERO : bal(1),
      ...(version > CLUSTER_0_2 && { clusterVersion: version }),
      bindings: encodeBindings(operations.map(() => ({ principal: "ada", hash: "h".repeat(32) }))),
      sources: operations.map(() => "127.0.0.1"),
    };
    const commands = operations.map((operation) => {
      const { identity } = command({ kind: "reset-time" }, { sequence: ++sequence, deadlineMs: stampMs + 1000 });
      return encodeCommand(identity, operation);
    });
    return Buffer.from(encodeBatch(head, commands)).toString("base64");
  });
}

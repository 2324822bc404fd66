import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { failure } from "../../../../src/core/base/errors.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import {
  DEADLINE_AHEAD_MS_MAX,
  ITEM_BYTES,
  MESSAGE_BYTES_MAX,
  PRINCIPALS_MAX,
  SLOT_KEYS_MAX,
  TXN_BYTES_MAX,
  VERIFIER_BYTES,
} from "../../../../src/core/base/limits.ts";
import type { Command, Operation } from "../../../../src/core/kv/command.ts";
import { encodeCommand } from "../../../../src/core/wire/commands/command-codec.ts";
import { EmptyBatchPacer } from "../../../../src/node/runtime/writes/proposal-order.ts";
import { admissionRefusal, type Load } from "../../../../src/node/runtime/writes/writes.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("the next empty batch waits until the previous one is applied and 100 ms have passed", async (t) => {
  const pace = new EmptyBatchPacer();
  t.equal(pace.isTime(0, slot(5)), true);
  pace.proposed(slot(5), 0);
  t.equal(pace.isTime(500, slot(5)), false, "not applied yet");
  t.equal(pace.isTime(99, slot(6)), false, "too soon");
  t.equal(pace.isTime(100, slot(6)), true);
  pace.proposed(slot(6), 100);
  pace.forget();
  t.equal(pace.isTime(200, slot(6)), true, "in a later leadership");
});

const IDLE: Load = {
  commandBytes: 50,
  timeMs: 1000,
  isFull: false,
  principals: 0,
  clusterVersion: CLUSTER_LATEST,
  noSpace: undefined,
};
const PUT = {
  kind: "put",
  key: Uint8Array.of(1),
  value: Uint8Array.of(2),
  previous: false,
} as const;
const DELETE = { kind: "delete", key: Uint8Array.of(1), previous: false } as const;

function command(operation: Operation, deadlineMs = 2000): Command {
  const client = new Uint8Array(16);
  const identity = { client, sequence: 1, acknowledged: 0, deadlineMs };
  return { identity, operation, payload: new Uint8Array(0) };
}

t.test("a valid command is admitted, and a refused one is not applied", async (t) => {
  t.equal(admissionRefusal(command(PUT), IDLE), undefined);
  const refused = (one: Command, load: Partial<Load>) => admissionRefusal(one, { ...IDLE, ...load });
  const far = IDLE.timeMs + DEADLINE_AHEAD_MS_MAX;
  t.equal(refused(command(PUT, far), {}), undefined);
  t.match(refused(command(PUT, far + 1), {}), { code: "deadline_too_far", outcome: "not_applied" });
  t.match(refused(command(DELETE), { isFull: true }), { code: "overloaded", outcome: "not_applied" });
  t.equal(refused(command(PUT), { principals: PRINCIPALS_MAX }), undefined);
  const create = command({
    kind: "principal-create",
    id: "web",
    role: "admin",
    prefix: new Uint8Array(0),
    verifier: new Uint8Array(32),
  });
  t.equal(refused(create, { principals: PRINCIPALS_MAX - 1 }), undefined);
  t.match(refused(create, { principals: PRINCIPALS_MAX }), { message: /revoke unused ones/ });
  const noSpace = failure("no_space", "not_applied", "the disk is full");
  t.equal(refused(command(PUT), { noSpace }), noSpace);
  const empty: Operation = { ...DELETE, key: new Uint8Array(0) };
  t.match(refused(command(empty), {}), { outcome: "not_applied" }, "an invalid key");
});

t.test("a command that no Accept could carry is refused, and the largest valid one is not", async (t) => {
  t.match(admissionRefusal(command(PUT), { ...IDLE, commandBytes: MESSAGE_BYTES_MAX - 30 }), {
    code: "too_large",
  });
  const value = new Uint8Array(Math.floor(TXN_BYTES_MAX / SLOT_KEYS_MAX) - 2 * ITEM_BYTES - 200);
  const entries = Array.from({ length: SLOT_KEYS_MAX }, (_, index) => ({
    key: Buffer.from(`${index}`.padStart(200)),
    value,
    lifetime: { kind: "ttl", ttlMs: 1000 } as const,
  }));
  const full = command({ kind: "put-all", entries });
  t.equal(
    admissionRefusal(full, { ...IDLE, commandBytes: encodeCommand(full.identity, full.operation).length }),
    undefined,
  );
});

t.test("a write survives a period in which a new leader reports a clock that is far ahead", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(1);
  await cluster.runFor(2000);
  const { time } = present(leader().groups[0], "the leader runs");
  Object.defineProperty(time, "offeredMs", { value: time.timeMs + 3_600_000, configurable: true });
  Object.defineProperty(time, "isLeading", { value: false, configurable: true });
  const put = client.put("key", "v", { timeoutMs: 30_000 }).catch((error: unknown) => error);
  await cluster.runFor(3000);
  for (const name of ["offeredMs", "isLeading"]) Reflect.deleteProperty(time, name);
  t.has(await ended(put), { version: 1 });
});

t.test("concurrent requests cannot exceed the limit on principals", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  const user = { role: "read-only", verifier: new Uint8Array(VERIFIER_BYTES), timeoutMs: 1_000 } as const;
  await cluster.ended(admin.principals());
  const roles = ["a", "b"].map((name) => admin.changeAccess({ kind: "add-role", name }));
  const users = Array.from({ length: PRINCIPALS_MAX + 5 }, (_, at) => admin.createPrincipal(`u${at}`, user));
  await cluster.ended(Promise.allSettled([...roles, ...users]));
  t.equal((await cluster.ended(admin.principals())).principals.length, PRINCIPALS_MAX - roles.length);
  t.equal(await cluster.codeOf(admin.createPrincipal("another", user)), "bad_request");
  t.equal(await cluster.codeOf(admin.createPrincipal("u0", user)), "principal_exists");
});

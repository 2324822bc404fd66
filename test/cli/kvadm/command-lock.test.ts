import { execFileSync, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Client } from "../../../src/client/client.ts";
import type { HeldLease } from "../../../src/client/locks/held-lease.ts";
import { openClient } from "../../../src/client/open.ts";
import { Operator } from "../../../src/client/operator.ts";
import { present } from "../../../src/core/base/assert.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { override, restoreOverrides } from "../../framework/override.ts";

const cluster = await startCluster(t, { nodes: 1, isEncrypted: true });
const client = await cluster.client();
t.afterEach(restoreOverrides);

/** Returns a function that ends the next command's first lock, as an outage would. */
function lockExpiry(): () => Promise<void> {
  const leases: HeldLease[] = [];
  override(Client.prototype, "holdLease", (holdLease) => async (id) => {
    const lease = await holdLease(id);
    leases.push(lease);
    return lease;
  });
  return async () => {
    const lease = present(leases[0], "the command took a lock");
    if (!lease.isHeld) return;
    lease.lose("has expired");
    await client.revokeLease(lease.leaseId);
  };
}

t.test("a user's lease with the ID of a lock does not block an admin", async (t) => {
  const keyFile = join(cluster.dir, "app.key");
  let lock: Parameters<Client["grantLease"]>[0] | undefined;
  override(Client.prototype, "grantLease", (grant) => (options) => {
    lock = options;
    return grant(options);
  });
  await cluster.kvadm("key", "create", "--id", "app", "--prefix", "app/", "--out", keyFile);
  restoreOverrides();
  const { leaseId = 0, ttlMs } = present(lock, "the command took a lock");
  const app = await openClient({ endpoints: cluster.endpoints(), keyFile });
  t.teardown(() => app.close());
  const ownLocks: number[] = [];
  const done = { status: 0, stderr: /^(?!.*warning)/s };

  await app.grantLease({ leaseId, ttlMs });
  const held = await app.holdLease(leaseId);
  override(Client.prototype, "holdLease", (holdLease) => (id) => {
    ownLocks.push(id);
    return holdLease(id);
  });
  t.match(await cluster.kvadm("key", "update", "app", "--all"), done, "a restricted user's lease");
  held.stop();
  await app.revokeLease(leaseId);

  await app.grantLease({ leaseId, ttlMs: 3_600_000 });
  t.match(await cluster.kvadm("key", "rotate", "app"), done, "a lease without an owner");
  t.strictSame(ownLocks, [ownLocks[0], ownLocks[0]], "both took the same other lock");
});

t.test("a command that takes a lock accepts its access key from a pipe", async (t) => {
  const [keyFile, pipe] = [join(cluster.dir, "second.key"), join(cluster.dir, "pipe")];
  await cluster.kvadm("key", "create", "--id", "second", "--role", "admin", "--out", keyFile);
  execFileSync("mkfifo", ["-m", "600", pipe]);
  // Later reads find the pipe empty, instead of blocking.
  const writer = spawn("sh", ["-c", 'cat "$0" >"$1"; while :; do : >"$1"; done', keyFile, pipe]);
  t.teardown(() => void writer.kill());
  t.match(await cluster.kvadmLine("key create --id piped --format 2 --key-file @/pipe"), { status: 0 });
});

t.test("an update that outlasts its lock has an unknown outcome", async (t) => {
  await cluster.kvadmLine("key create --id late");
  const expire = lockExpiry();
  override(Client.prototype, "changeAccess", (changeAccess) => async (...args) => {
    await expire();
    return changeAccess(...args);
  });
  t.match(await cluster.kvadmLine("key update late --prefix c/ -q"), {
    status: 4,
    stderr: /outlasted its lock/,
  });
});

t.test("a command whose lock is not granted changes nothing", async (t) => {
  override(
    Client.prototype,
    "grantLease",
    () => () => Promise.reject(new KvdError(failure("timeout", "unknown", "no answer"))),
  );
  t.match(await cluster.kvadmLine("key update late --prefix d/"), { status: 4 });
  t.match(await cluster.kvadmLine("key ls"), { stdout: /^late +read-write +c\//m });
});

t.test("a replacement of a name that was never a member requires --if-missing", async (t) => {
  t.match(await cluster.kvadmLine("member replace n44 n1"), { status: 2, stderr: /add --if-missing/ });
  t.match(await cluster.kvadmLine("member replace n44 n1 --if-missing -q"), {
    status: 0,
    stderr: /no member was ever named 'n44'/,
  });
});

t.test("an addition that outlasts its lock starts again, and writes the node file", async (t) => {
  const expire = lockExpiry();
  override(Operator.prototype, "changeMembers", (changeMembers) => async (...args) => {
    await expire();
    return changeMembers(...args);
  });
  t.match(await cluster.kvadmLine("member add n2 127.0.0.1:1 --out @/added.node"), { status: 0 });
  t.ok(existsSync(join(cluster.dir, "added.node")));
});

t.test("a mistyped name does not finish a replacement that is under way", async (t) => {
  await cluster.kvadmLine("member add n2 127.0.0.1:1 --out @/added.node --if-missing");
  t.match(await cluster.kvadmLine("member replace n11 n2"), {
    status: 2,
    stderr: /no member was ever named/,
  });
});

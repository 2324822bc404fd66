import t from "tap";
import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import { KEY_BYTES_MAX, LEASE_KEYS_MAX } from "../../../../src/core/base/limits.ts";
import { Expiries } from "../../../../src/core/kv/expiries.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeReply, encodeReply } from "../../../../src/core/wire/client-codec.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import { FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import { leasesAnswer } from "../../../../src/node/runtime/reads/leases-answer.ts";
import { PastReads } from "../../../../src/node/runtime/reads/past-reads.ts";
import { invalidReadReason } from "../../../../src/node/runtime/reads/read-answer.ts";
import type { LeasesRead } from "../../../../src/node/runtime/reads/waiting-reads.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const LEASE = { ttlMs: 1_000, expiresMs: 1_000 };
const LONG = { ttlMs: 3_600_000 };
const READ = {
  kind: "leases",
  id: 1,
  timeoutMs: 1,
  consistency: { level: "linearizable" },
  from: 1,
} as const;
const { readWorkPerIteration, workPerRead } = BOUNDS;
const ITERATION_WORK_MAX = readWorkPerIteration.max + workPerRead.max;

/** Serves a read, and applies a slot with `change` after each iteration. */
function served(expiries: Expiries, request: LeasesRead, change: (iteration: number) => void) {
  const head = { applied: slot(5), revision: 5, leader: undefined };
  const replies: (Reply | string)[] = [];
  const reads = new PastReads({
    head,
    answer: ({ id }, body, freshness, read = head) =>
      void replies.push(decodeReply(encodeReply({ ...read, id, body, freshness, servedBy: "n1" }))),
    refuse: (_origin, { message }) => void replies.push(message),
  });
  const past = leasesAnswer(request, {
    machine: { expiries, timeMs: 0 },
    time: { timeMs: 0 },
    bounds: BOUNDS,
  });
  reads.add({
    origin: { link: 1 as LinkId, id: 1 },
    request,
    deadlineMs: 1,
    freshness: READ.consistency,
    past,
  });
  let iterations = 1;
  for (; reads.run({ nowMs: () => 0 }); iterations++) {
    change(iterations);
    head.revision++;
  }
  const [reply] = replies;
  if (typeof reply !== "object" || reply.body.kind !== "leases") throw new Error(`not a list: ${reply}`);
  return { iterations, revision: reply.revision, ...reply.body };
}

t.test("a full lease is read in steps, and its reply is one state although its keys change", async (t) => {
  const expiries = new Expiries();
  expiries.setLease(1, LEASE);
  const names = Array.from({ length: LEASE_KEYS_MAX }, (_, at) => `k/${at}`).sort();
  for (const name of names) expiries.set(name, { kind: "lease", leaseId: 1 });
  const { iterations, revision, leases } = served(
    expiries,
    { ...READ, limit: 1, keysMax: LEASE_KEYS_MAX },
    (at) => {
      expiries.set(names.at(-at)!, undefined);
      expiries.set(`z/${at}`, { kind: "lease", leaseId: 1 });
    },
  );
  t.ok(iterations >= LEASE_KEYS_MAX / ITERATION_WORK_MAX, `${iterations} iterations`);
  t.equal(revision, 5, "the reply names the state that it has");
  t.equal(leases[0]?.keyCount, LEASE_KEYS_MAX);
  t.equal(leases[0]?.keys.map(keyText).join(), names.join());
});

t.test("many leases are listed in steps, even if the reader may see few", async (t) => {
  const expiries = new Expiries();
  const count = 80_000;
  for (let id = 1; id < count; id++) expiries.setLease(id, LEASE);
  expiries.setLease(count, { ...LEASE, owner: "ada", wideLeaseId: "-7" });
  const rights = { id: "ada", role: "read-write", prefix: Uint8Array.of(1) } as const;
  const own = served(expiries, { ...READ, limit: 1, keysMax: 0, rights }, () => undefined);
  t.ok(own.iterations > 1);
  t.match(own, { leases: [{ id: count, owner: "ada", wideLeaseId: "-7" }], more: false });
  const all = served(expiries, { ...READ, limit: count, keysMax: 0 }, (at) =>
    expiries.removeLease(count - at),
  );
  t.ok(all.iterations >= count / ITERATION_WORK_MAX, `${all.iterations} iterations`);
  t.same([all.leases.length, all.more], [count, false]);
});

t.test("renewals and short reads of leases pass the long ones", async (t) => {
  const cluster = new SlowCluster(
    { seed: 1, crypto: new SystemCrypto(), settle: settledPromises },
    { size: 1 },
  );
  const connect = () => cluster.client(FIRST_ADMIN, cluster.members);
  const [reader, other] = [connect(), connect()];
  const story = async () => {
    const [{ leaseId }, small] = [await reader.grantLease(LONG), await other.grantLease(LONG)];
    await reader.putAll(Array.from({ length: 10_000 }, (_, at) => [`${at}`, "", { leaseId }] as const));
    const queued = t.capture(PastReads.prototype, "add", PastReads.prototype.add);
    const paused = t.capture(PastReads.prototype, "run", () => false);
    const long = reader.lease(leaseId);
    await other.keepLeaseAlive(small.leaseId);
    t.match(await other.lease(small.leaseId), { lease: { keyCount: 0 } });
    t.equal(queued().length, 1, "only the long read waits for its steps");
    paused.restore();
    t.equal((await long).lease?.keys.length, 10_000);
  };
  await cluster.play(story());
});

t.test("a position that is no key is refused", async (t) => {
  const after = (bytes: number) =>
    invalidReadReason({ ...READ, limit: 1, keysMax: 1, keysAfter: new Uint8Array(bytes) });
  t.equal(after(KEY_BYTES_MAX), undefined);
  t.match(after(1_000_000), { outcome: "not_applied", retryable: false });
});

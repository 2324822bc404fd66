import t from "tap";
import { prefixGrant } from "../../../../src/core/kv/access/grants.ts";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { credentialsOf, FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { failureOf, SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const crypto = new SystemCrypto();
const LASTING = { ttlMs: 600_000 };
const codeOf = async (request: Promise<unknown>) => (await failureOf(request))?.code ?? "done";

/** `ada` has the permissions of `--read pub/ --write pub/`. */
async function startCluster() {
  const cluster = new SlowCluster({ seed: 1, crypto, settle: settledPromises }, {});
  const admin = cluster.client(FIRST_ADMIN, cluster.members);
  const user = {
    id: "ada",
    role: "none",
    prefix: textBytes(""),
    grants: [prefixGrant("read", textBytes("pub/")), prefixGrant("write", textBytes("pub/"))],
    verifier: credentialsOf("ada", crypto).secret,
    passwordHash: "",
  } as const;
  await cluster.play(cluster.host.sleep(10_000));
  await cluster.play(
    admin.changeAccess({ kind: "add-principal", ...user }).then(() => cluster.host.sleep(1_000)),
  );
  const play = (story: () => Promise<void>) => cluster.play(story());
  return { cluster, admin, ada: cluster.client("ada", cluster.members), play };
}

t.test("a restricted user cannot see or use another's lease, unless it has an etcd role", async (t) => {
  const { cluster, admin, ada, play } = await startCluster();
  const attempts = async (leaseId: number) => [
    (await ada.lease(leaseId)).lease === undefined ? "lease_not_found" : "done",
    await codeOf(ada.keepLeaseAlive(leaseId)),
    await codeOf(ada.put("pub/a", "", { leaseId })),
    await codeOf(ada.revokeLease(leaseId)),
  ];
  await play(async () => {
    const { leaseId } = await admin.grantLease(LASTING);
    t.strictSame(await attempts(leaseId), Array(4).fill("lease_not_found"));
    t.strictSame(await attempts((await ada.grantLease(LASTING)).leaseId), Array(4).fill("done"));
    await admin.changeAccess({ kind: "add-role", name: "staff" });
    await admin.changeAccess({ kind: "give-role", id: "ada", name: "staff" });
    await cluster.host.sleep(1_000);
    t.strictSame(await attempts(leaseId), Array(4).fill("done"));
  });
});

t.test("a lease is protected while its grant is still pending", async (t) => {
  const { admin, ada, play } = await startCluster();
  await play(async () => {
    const { leaseId: last } = await ada.grantLease(LASTING);
    const granting = admin.grantLease(LASTING);
    const codes = await Promise.all(Array.from({ length: 20 }, () => codeOf(ada.revokeLease(last + 1))));
    t.equal((await granting).leaseId, last + 1);
    t.strictSame([...new Set(codes)], ["lease_not_found"]);
  });
});

t.test("a retried revocation gets its first result, although the lease is gone", async (t) => {
  const { ada, play } = await startCluster();
  await play(async () => {
    const { leaseId } = await ada.grantLease(LASTING);
    const identity = { client: new Uint8Array(16).fill(1), sequence: 1, repeatableMs: 60_000 };
    for (const attempt of ["first", "retry"])
      t.equal(await codeOf(ada.revokeLease(leaseId, { identity })), "done", attempt);
  });
});

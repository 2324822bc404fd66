import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t, { type Test } from "tap";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { EtcdError } from "../../../../src/system/etcd-protocol/errors.ts";
import { GrpcClient, type RequestOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import type { KeyValue } from "../../../../src/system/etcd-protocol/messages.generated.ts";
import { openEtcdFile } from "../../../../src/tools/migration/snapshot/etcd-file.ts";
import { entriesAbove, segmentsIn } from "../../../../src/tools/migration/snapshot/etcd-log.ts";
import { readEtcdStore } from "../../../../src/tools/migration/snapshot/etcd-store.ts";
import { ScratchFile } from "../../../../src/tools/migration/snapshot/scratch-file.ts";
import { EtcdCluster } from "../../../framework/etcd/etcd-cluster.ts";
import { isInstalled } from "../../../framework/processes/processes.ts";

const skip = !isInstalled("etcd") && "needs etcd";
const SEED = Number(process.env["SEED"] ?? 1);
const JOB = { signal: new AbortController().signal, onProgress() {}, onNote() {} };
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const LEASES = [1n, 2n, 3n];

const shown = ({ key, value, ...rest }: KeyValue) =>
  `${Buffer.from(key)}=${Buffer.from(value)} ${Object.entries(rest).sort()}`;

async function started(t: Test) {
  const dir = mkdtempSync(join(tmpdir(), "kvd-replay-"));
  const flags = ["--bcrypt-cost=4", "--heartbeat-interval=10", "--election-timeout=100"];
  const etcd = await EtcdCluster.up({ dir, flags });
  const [root, user] = [new GrpcClient(etcd.urls[0] ?? ""), new GrpcClient(etcd.urls[0] ?? "")];
  t.teardown(async () => {
    for (const client of [root, user]) client.close();
    await etcd.down();
    rmSync(dir, { recursive: true });
  });
  const [old, log] = [join(dir, "old.db"), join(etcd.dataDir(0), "member/wal")];
  /** Keeps the file as it is now. */
  const flush = async () => {
    await etcd.kill(0, "SIGTERM");
    cpSync(join(etcd.dataDir(0), "member/snap/db"), old);
    await etcd.startAll();
  };
  /** The kept file with the log. */
  const replay = async () => {
    const file = await openEtcdFile(old);
    return ScratchFile.during(dir, async (scratch) => {
      const { raftIndex } = await readEtcdStore(file, scratch, JOB);
      const { keys, leases } = await readEtcdStore(file, scratch, JOB, entriesAbove(raftIndex, log));
      const items = [];
      for await (const item of keys.current("read")) items.push(shown(item));
      return { revision: keys.revision, items, leases: leases.size };
    }).finally(() => file.close());
  };
  return { etcd, root, user, log, flush, replay };
}

/** Keys below `a` are the user's. */
async function writeAtRandom(
  client: GrpcClient,
  random: SeededRandom,
  prefixes: readonly string[],
): Promise<void> {
  const key = () => Buffer.from(`${random.pick(prefixes)}${random.below(5)}`);
  const range = (start = key()) => ({
    key: start,
    ...(random.isLucky(0.3) && { rangeEnd: Buffer.of(start[0] ?? 0, 0x39) }),
  });
  const put = () => ({
    key: key(),
    ...(random.isLucky(0.1) ? { ignoreValue: true } : { value: Buffer.from(`${random.below(3)}`) }),
    ...random.pick([
      {},
      {},
      { ignoreLease: true },
      prefixes.length > 1 ? {} : { lease: random.pick(LEASES) },
    ]),
  });
  const txn = (depth: number): RequestOf<"KV.Txn"> => {
    const step = () =>
      random.pick([
        { requestPut: put() },
        { requestDeleteRange: range() },
        { requestRange: range() },
        ...(depth > 0 ? [{ requestTxn: txn(depth - 1) }] : []),
      ]);
    const target = random.pick([
      { target: "VALUE", value: Buffer.from("1") },
      { target: "VERSION", version: random.below(3) },
      { target: "CREATE", createRevision: random.below(100) },
      { target: "MOD", modRevision: random.below(100) },
      { target: "LEASE", lease: random.pick(LEASES) },
    ] as const);
    const result = random.pick(["EQUAL", "NOT_EQUAL", "LESS", "GREATER"] as const);
    return { compare: [{ ...range(), ...target, result }], success: [step(), step()], failure: [step()] };
  };
  const calls = [
    () => client.call("KV.Put", put()),
    () => client.call("KV.Put", put()),
    () => client.call("KV.DeleteRange", range()),
  ];
  const ofOnePrefix = [
    () => client.call("KV.Put", put()),
    () => client.call("KV.Txn", txn(1)),
    () => client.call("KV.Txn", txn(0)),
    () => client.call("Lease.LeaseGrant", { ID: random.pick(LEASES), TTL: 3600 }),
    () => client.call("Lease.LeaseRevoke", { ID: random.pick(LEASES) }),
  ];
  await random
    .pick([...calls, ...(prefixes.length > 1 ? [] : ofOnePrefix)])()
    .catch((error: unknown) => {
      if (!(error instanceof EtcdError)) throw error;
    });
}

t.test(
  `an old file and the log give what etcd had when it was killed (seed ${SEED})`,
  { skip },
  async (t) => {
    const { etcd, root, user, flush, replay } = await started(t);
    const random = new SeededRandom(SEED);
    for (let count = 0; count < 30; count++) await writeAtRandom(root, random, ["a"]);
    for (const name of ["root", "user"]) await root.call("Auth.UserAdd", { name, password: "secret" });
    await root.call("Auth.RoleAdd", { name: "user" });
    const perm = { permType: "READWRITE", key: Buffer.from("a"), rangeEnd: Buffer.from("b") } as const;
    await root.call("Auth.RoleGrantPermission", { name: "user", perm });
    for (const name of ["root", "user"]) await root.call("Auth.UserGrantRole", { user: name, role: name });
    await root.call("Auth.AuthEnable", {});
    await flush();
    await root.authenticate("root", "secret");
    await user.authenticate("user", "secret");
    for (let round = 0; round < 8; round++) {
      for (let count = 0; count < 40; count++)
        await writeAtRandom(random.pick([root, user]), random, random.isLucky(0.8) ? ["a"] : ["a", "b"]);
      const { header, kvs } = await root.call("KV.Range", ALL);
      const { leases } = await root.call("Lease.LeaseLeases", {});
      if (round === 7) await etcd.kill(0);
      t.strictSame(await replay(), {
        revision: header?.revision,
        items: kvs.map(shown),
        leases: leases.length,
      });
    }
  },
);

t.test("what only etcd can apply is refused, and so is damage, but not a torn end", { skip }, async (t) => {
  const { etcd, root, log, flush, replay } = await started(t);
  await flush();
  await root.call("KV.Put", { key: Buffer.from("first"), value: Buffer.from("1") });
  await root.call("KV.Put", { key: Buffer.from("torn"), value: Buffer.alloc(2000, "x") });
  await root.call("Auth.RoleAdd", { name: "role" });
  await etcd.kill(0);
  await t.rejects(replay(), /only etcd can apply entry \d+/);
  const [path = ""] = segmentsIn(log);
  const segment = readFileSync(path).subarray(0, 65_536);
  const within = segment.indexOf("xxxx") + 100;
  writeFileSync(path, segment.fill("y", within, within + 1));
  await t.rejects(replay(), /is damaged at byte/);
  writeFileSync(path, segment.fill(0, within));
  t.match(await replay(), { revision: 2 });
});

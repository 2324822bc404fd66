import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { KvdError } from "../../src/core/base/errors.ts";
import { createCluster, startCluster } from "../framework/clusters/test-cluster.ts";
import { withClient } from "../framework/clusters/with-cluster.ts";
import { InnerProgram } from "../framework/machines/inner-program.ts";
import { canMount, PRIVATE_MOUNTS } from "../framework/processes/private-mounts.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { type Scope, tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const KVD = join(REPOSITORY, "bin/kvd");
const KVADM = join(KVD, "../kvadm");
const skip = !canMount && "needs the right to mount";

/** Creates a cluster of one node. Its command runs a script in which $1 is the data, $2 a mount point, and "$3" "$4" kvd. */
async function oneNode(t: Scope, script: string) {
  const cluster = await createCluster(t, { nodes: 1 });
  const disk = tempDirectory(t);
  const args = [cluster.list()[0]?.dir ?? "", disk, process.execPath, KVD];
  return { cluster, command: [...PRIVATE_MOUNTS, "sh", "-c", script, "sh", ...args] };
}

/** Runs the node on a small disk. Each time that it ends, runs `between`, fills the disk, and starts it again. */
const restartWhenFull = (between: string) => `
  mount -t tmpfs -o size=128m tmpfs "$2" && cp -a "$1" "$2/data" || exit
  for start in 1 2 3; do
    "$3" "$4" start --data-dir "$2/data" --security plain --http-listen off &
    until rm "$1/crash" 2> /dev/null; do sleep 0.1; done
    kill -9 $!; wait
    ${between}
    cat /dev/zero >> "$2/filler" 2> /dev/null
  done`;

for (const [what, between] of [
  ["the ballast", 'truncate -r "$2/data/log/data.mdb" "$2/data/log/data.mdb"'],
  ["the log's preallocated blocks", 'rm -f "$2/data/ballast" "$2/data/lock"'],
] as const)
  t.test(
    `a crashed node starts twice on a full disk, with only ${what}`,
    { skip, timeout: 300_000 },
    async (t) => {
      const { cluster, command } = await oneNode(t, restartWhenFull(between));
      const node = new InnerProgram(["unshare", "--pid", "--fork", "--kill-child", ...command]);
      const address = present(cluster.addresses()[0], "the node has an address");
      await withClient(cluster, async (client) => {
        const patient = { timeoutMs: 60_000 };
        await client.put("kept", new Uint8Array(100_000), patient);
        for (const start of [2, 3]) {
          writeFileSync(join(cluster.list()[0]?.dir ?? "", "crash"), "");
          await until("the restarted node reports its disk", async () => {
            const status = await client.status(address).catch(() => undefined);
            return status?.startCount === start && status.alarms.join().includes("free on the disk");
          });
          t.match(await client.get("kept", patient), { record: { version: 1 } });
        }
      }).finally(() => {
        node.signal("SIGKILL");
        return node.ended;
      });
    },
  );

/** Copies the directory to a small disk, and starts it with each of these numbers of bytes left. */
const START_WHEN_FULL = `
  mount -t tmpfs -o size=8m tmpfs "$2" && cp -a "$1" "$2/data" || exit
  for left in 0 8192; do
    cat /dev/zero >> "$2/ballast" 2> /dev/null
    truncate -s -$left "$2/ballast"
    "$3" "$4" start --data-dir "$2/data" --security plain
    echo $?
  done`;

t.test("a first start on a full disk, with no space set aside, says so", { skip }, async (t) => {
  const { command } = await oneNode(t, START_WHEN_FULL);
  const { stdout, stderr } = spawnSync("unshare", command, {
    encoding: "utf8",
    timeout: 120_000,
  });
  t.equal(stdout, "9\n9\n");
  t.equal(stderr.match(/cannot be written, because its disk is full: free some space/g)?.length, 2, stderr);
});

/** Runs each command on a new disk that is too small for it. "$1" "$2" is kvadm. */
const RESTORE_WHEN_FULL = `
  for command in "backup restore backup --out disk/out.snap" "backup verify backup" \\
      "snapshot restore saved.snap --single --data-dir disk/data"; do
    mkdir -p disk && mount -t tmpfs -o size=1500k tmpfs disk || exit
    TMPDIR=$PWD/disk "$1" "$2" $command
    echo $?
  done`;

t.test("a restore that fills its disk says so, and does not blame the hardware", { skip }, async (t) => {
  const [cluster, cwd] = [await startCluster(t, { nodes: 1 }), tempDirectory(t)];
  const client = await cluster.client({ timeoutMs: 60_000 });
  for (let key = 0; key < 30; key++) await client.put(`key/${key}`, new Uint8Array(100_000));
  await cluster.kvadm("backup", "run", "--to", join(cwd, "backup"));
  await cluster.kvadm("snapshot", "save", join(cwd, "saved.snap"));
  const command = [...PRIVATE_MOUNTS, "sh", "-c", RESTORE_WHEN_FULL, "sh", process.execPath, KVADM];
  const { stdout, stderr } = spawnSync("unshare", command, { cwd, encoding: "utf8", timeout: 120_000 });
  t.equal(stdout, "9\n9\n9\n");
  t.equal(stderr.match(/disk is full/g)?.length, 3, stderr);
});

const startOnDisk = (size: string, flags = "") => `
  mount -t tmpfs -o size=${size} tmpfs "$2" && cp -a "$1" "$2/data" || exit
  exec "$3" "$4" start --data-dir "$2/data" --security plain --http-listen off ${flags}`;

const SMALL_DISKS = [
  { what: "a small disk", script: startOnDisk("24m"), compact: "compact" },
  // Even an empty store leaves little more than the reserve free. Raising the floor is etcd's Compact.
  {
    what: "a disk that is mostly reserve",
    script: startOnDisk("280m", "--disk-reserve 256MiB"),
    compact: "raiseFloor",
  },
] as const;

for (const { what, script, compact } of SMALL_DISKS)
  t.test(
    `a single node refuses writes before ${what} is full, and takes them again after deletes`,
    { skip, timeout: 600_000 },
    async (t) => {
      const { cluster, command } = await oneNode(t, script);
      const node = new InnerProgram(["unshare", "--fork", "--kill-child", ...command]);
      let lastWords: string | undefined;
      const ended = node.ended.then(({ stderr }) => {
        lastWords = stderr;
      });
      await withClient(cluster, async (client) => {
        const patient = { timeoutMs: 60_000 };
        const put = (key: string): Promise<string> => {
          if (lastWords !== undefined) throw new Error(`the node has ended: ${lastWords}`);
          return client.put(key, new Uint8Array(256 * 1024), patient).then(
            () => "taken",
            (error: unknown) => (error instanceof KvdError ? error.failure.code : String(error)),
          );
        };
        await client.put("kept", "1", patient);
        let count = 0;
        await until("a put is refused", async () => (await put(`filler/${count++}`)) === "no_space");
        await client[compact](
          (await client.deleteRange({ prefix: "filler/", ...patient })).revision,
          patient,
        );
        t.equal(await put("last"), "taken");
        const address = present(cluster.addresses()[0], "the node has an address");
        await until(
          "the alarm ends",
          async () => !(await client.status(address, patient)).alarms.join().includes("writes need"),
        );
        t.match(await client.get("kept", patient), { record: { version: 1 } });
      }).finally(() => {
        node.signal("SIGKILL");
        return ended;
      });
    },
  );

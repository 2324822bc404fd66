import { execFileSync, spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import koffi from "koffi";
import { type Client, openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { Ledger } from "../../framework/clusters/ledger.ts";
import { Backups, etcdClientsOf, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import {
  CannotRunError,
  type Faults,
  FLAG,
  inScratchDirectory,
  runCheck,
  whole,
} from "../../framework/long-check.ts";
import { pageFaults } from "../../framework/storage/page-faults.ts";
import { until } from "../../framework/until.ts";

const USAGE = `npm run check -- power-cut [--cuts 20] [--seed S]

A cluster of one node runs on ext4 on a loop device. Under writes, the file system is shut down without
writing anything more. It is mounted again, the node starts, and every key must hold what was
acknowledged last, or what was tried after that. Every other cut comes while the node defragments its
files, and every fourth while it starts. After each cut, every page of the files must be in use or
free. The backup lies on the same disk. No write may fail before a cut. The check needs root.

${PLAIN_USAGE}`;

/** ioctl_xfs_goingdown(2), which ext4 has too. This mode drops all data and metadata that were not synced. */
const FS_IOC_SHUTDOWN = 0x8004587d;
const NO_LOG_FLUSH = 2;
const WRITERS = 32;
const KEYS_EACH = 300;
/** The largest goes to LMDB directly, and the others through the journal. */
const VALUE_BYTES = [...Array(60).fill(200), 30, 4096, 4096, 200_000];
/** Long enough for flushes and snapshots; the history is so short that it is trimmed meanwhile. */
const LOAD_MS_MAX = 8000;
const COPY_MS_MAX = 1500;
const START_MS_MAX = 800;
const START_ARGUMENTS = ["--history-age", "5s"];

const ioctl = koffi.load(null).func("int ioctl(int, unsigned long, void *)");
const run = (program: string, ...args: string[]) => execFileSync(program, args, { stdio: "pipe" });

class Disk {
  readonly path: string;
  readonly #image: string;
  #isMounted = false;

  constructor(directory: string) {
    this.path = join(directory, "disk");
    this.#image = join(directory, "disk.img");
    mkdirSync(this.path);
    try {
      run("mkfs.ext4", "-q", this.#image, "4G");
      this.mount();
    } catch (cause) {
      throw new CannotRunError("this check needs root, mkfs.ext4 and a loop device", { cause });
    }
  }

  mount(): void {
    run("mount", "-o", "loop", this.#image, this.path);
    this.#isMounted = true;
  }

  /** The threads of a killed node hold its files for a moment longer. */
  async unmount(): Promise<void> {
    if (this.#isMounted)
      await until("the disk is unmounted", async () => spawnSync("umount", [this.path]).status === 0);
    this.#isMounted = false;
  }

  /** Writes a file without a sync just before, to show that the cut loses such data. */
  cut(): void {
    writeFileSync(join(this.path, "unsynced"), "kept");
    const descriptor = openSync(this.path, "r");
    const status = ioctl(descriptor, FS_IOC_SHUTDOWN, Uint32Array.of(NO_LOG_FLUSH));
    closeSync(descriptor);
    if (status !== 0) throw new CannotRunError("this kernel cannot shut a file system down");
  }

  get hasLostUnsynced(): boolean {
    const path = join(this.path, "unsynced");
    return !existsSync(path) || readFileSync(path, "utf8") !== "kept";
  }
}

/** Puts the value, or deletes the key if there is none. */
type Change = (key: string, value: string | undefined) => Promise<unknown>;

/** Writers through the library and the etcd API, until the cut. */
async function startWriters(cluster: DevCluster, random: SeededRandom, ledger: Ledger) {
  const [client, connections] = [await openClient(cluster.access), etcdClientsOf(cluster)];
  const ways: readonly Change[] = [
    (key, value) => (value === undefined ? client.delete(key) : client.put(key, value)),
    ...connections.map(
      (connection): Change =>
        (key, value) =>
          value === undefined
            ? connection.call("KV.DeleteRange", { key: Buffer.from(key) })
            : connection.call("KV.Put", { key: Buffer.from(key), value: Buffer.from(value) }),
    ),
  ];
  const tally: Tally = { acknowledged: 0, failures: [] };
  const writers = Array.from({ length: WRITERS }, (_, writer) =>
    write(random.pick(ways), writer, random.fork(), { ledger, tally }),
  );
  const close = async (): Promise<void> => {
    for (const one of [client, ...connections]) one.close();
    await Promise.all(writers);
  };
  return { client, tally, close };
}

interface Tally {
  acknowledged: number;
  readonly failures: string[];
}

/** Changes its own keys one after the other, until a request fails. */
async function write(
  change: Change,
  writer: number,
  random: SeededRandom,
  { ledger, tally }: { readonly ledger: Ledger; readonly tally: Tally },
): Promise<void> {
  for (; ; tally.acknowledged++) {
    const key = `${random.below(KEYS_EACH)}/${writer}`;
    const word = `${random.below(2 ** 30)} `;
    const value = random.isLucky(0.1) ? undefined : word.padEnd(random.pick(VALUE_BYTES), word);
    try {
      await ledger.change(key, value, () => change(key, value));
    } catch (error) {
      tally.failures.push(`a write of ${key} failed: ${error}`);
      return;
    }
  }
}

/** Resolves when the node has begun to copy a file besides its snapshot, or has found none that is worth it. */
function beginDefragment(client: Client, cluster: DevCluster): Promise<unknown> {
  const [address] = cluster.addresses();
  const directory = join(cluster.dir, "n1");
  const copying = (): boolean =>
    existsSync(join(directory, "log/next")) ||
    readdirSync(directory).filter((name) => name.startsWith("state-")).length > 1;
  return new Promise((resolve) => {
    const onStatus = (): unknown => copying() && resolve(undefined);
    client.operator.shrink(present(address, "there is a node"), { onStatus }).then(resolve, resolve);
  });
}

/** From now on, each key must keep what it holds. */
async function compare(client: Client, ledger: Ledger): Promise<Faults> {
  const found = new Map<string, string>();
  for await (const { key, record } of client.scan())
    found.set(Buffer.from(key).toString(), Buffer.from(record.value).toString());
  const known = new Set(ledger.keys());
  const strangers = [...found.keys()].filter((key) => !known.has(key));
  const faults = [...ledger.faultsIn(found), ...strangers.map((key) => `${key} was never written`)];
  for (const key of known) ledger.settle(key, found.get(key));
  return faults;
}

async function cutPower(disk: Disk, cuts: number, random: SeededRandom, isPlain: boolean): Promise<Faults> {
  const cluster = await DevCluster.up({
    dir: join(disk.path, "nodes"),
    nodes: 1,
    isEncrypted: !isPlain,
    hasEtcdApi: !isPlain,
    startArguments: START_ARGUMENTS,
  });
  const backups = new Backups(cluster);
  const ledger = new Ledger();
  const wrongPages: string[] = [];
  let lostUnsynced = 0;
  const start = (): void => {
    cluster.start("n1");
    run("sync", join(cluster.dir, "dev.json"), cluster.dir);
  };
  const cut = async (): Promise<void> => {
    disk.cut();
    await backups.kill();
    // The node may end by itself at any moment now.
    await cluster.kill("n1").catch(() => undefined);
    await disk.unmount();
    disk.mount();
    if (disk.hasLostUnsynced) lostUnsynced++;
    wrongPages.push(...(await pageFaults([join(cluster.dir, "n1")])));
    start();
  };
  try {
    await backups.start();
    run("sync", "-f", disk.path);
    for (let round = 1; round <= cuts; round++) {
      const { client, tally, close } = await startWriters(cluster, random, ledger);
      await sleep(random.below(LOAD_MS_MAX));
      if (round % 2 === 1)
        await beginDefragment(client, cluster).then(() => sleep(random.below(COPY_MS_MAX)));
      const failed = [...tally.failures];
      // The clients stay open until the node is gone, so that they hear every acknowledgement.
      await cut().finally(close);
      if (round % 4 === 0) await sleep(random.below(START_MS_MAX)).then(cut);
      await cluster.waitForLeader();
      const reader = await openClient(cluster.access);
      const faults = await compare(reader, ledger).finally(() => reader.close());
      console.log(
        `cut ${round}: ${tally.acknowledged} changes were acknowledged, ${failed.length} failed before the cut, ${ledger.keys().length} keys compared`,
      );
      if (failed.length + faults.length + wrongPages.length > 0) return [...failed, ...faults, ...wrongPages];
      await backups.start();
    }
    return lostUnsynced > 0
      ? await backups.finish()
      : ["no cut has lost an unsynced file, so the cuts prove nothing"];
  } finally {
    await backups.kill();
    await cluster.down();
  }
}

await runCheck(
  { usage: USAGE, options: { plain: FLAG, cuts: whole(20), seed: whole(1, 0) } },
  ({ cuts, seed, plain }) =>
    inScratchDirectory({ name: "power-cut" }, async (directory) => {
      const disk = new Disk(directory);
      try {
        return await cutPower(disk, cuts, new SeededRandom(seed), plain);
      } finally {
        await disk.unmount();
      }
    }),
);

import { execFileSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { diskSpace } from "../../../src/system/io/disk-space.ts";
import { type Bench, lastLine } from "./bench.ts";
import { Deviation, type Fault } from "./fault.ts";

const MIB = 2 ** 20;
const WITH_RESERVE: DiskShape = { spareMib: 150, flags: ["--disk-reserve", "32MiB"] };
/** The store fills this one quickly, and the node chooses its reserve. */
const TINY: DiskShape = { spareMib: 12, flags: [] };
/**
 * How many bytes are left free: less than the reserve, and more than the quarter of it below which nothing is
 * accepted.
 */
const LOW_BYTES = 20 * MIB;
const WRITES = 20;

/** Each mounts a small disk for one member, which needs the right to mount. */
export const FULL_FAULTS: readonly Fault[] = [
  {
    name: "a disk that is nearly full, then freed",
    promised: "alarm, hands over, writes go on; ends by itself",
    run: (bench) =>
      onSmallDisk(bench, WITH_RESERVE, async ({ name, ballast }) => {
        await bench.handOverTo(name);
        ballast.fill(LOW_BYTES);
        await bench.until("the alarm", async () => /is free on the disk/.test(await alarmsOf(bench, name)));
        await bench.until("another leads", async () => (await bench.status(name))?.role === "follower");
        await bench.load.further(WRITES);
        await bench.client.delete("full/none", { timeoutMs: 60_000 });
        await bench.client.get("base/0000", { timeoutMs: 60_000 });
        ballast.free();
        await bench.until("the alarm ends", async () => (await alarmsOf(bench, name)) === "");
        await bench.load.further(WRITES);
        return `alarm, handed over, wrote, deleted, read; ended by itself; ${await bench.returns(name)}`;
      }),
  },
  {
    name: "a disk that the store fills, then a larger one",
    promised: "stops storing and stays up; returns by itself",
    run: (bench) =>
      onSmallDisk(bench, TINY, async ({ name, grow }) => {
        const { client } = bench;
        const options = { timeoutMs: 60_000 };
        await bench.handOverTo(name);
        let count = 0;
        const put = () => client.put(`filler/${count++}`, new Uint8Array(MIB / 4), options);
        await bench.until("it stops storing", async () => {
          const daemon = bench.daemon(name);
          if (!daemon.isRunning) throw new Deviation(`it ended: ${lastLine(daemon.text)}`);
          await put();
          return /accepts no more/.test(await alarmsOf(bench, name));
        });
        for (let more = 0; more < 4 * TINY.spareMib; more++) await put();
        await client.compact((await client.deleteRange({ prefix: "filler/", ...options })).revision, options);
        grow();
        return `the others took ${count / 4} MiB; came back; ${await bench.returns(name)}`;
      }),
  },
  {
    name: "a full disk, then freed",
    promised: "goes on or ends with why, the others go on; after it equal",
    run: (bench) =>
      onSmallDisk(bench, WITH_RESERVE, async ({ name, start, ballast }) => {
        ballast.fill(0);
        await bench.load.further(10 * WRITES);
        const daemon = bench.daemon(name);
        const said = lastLine(daemon.text);
        if (!daemon.isRunning && !/ fatal /.test(said))
          throw new Deviation(`it ended and does not say why: ${said}`);
        const seen = daemon.isRunning ? `goes on: ${await alarmsOf(bench, name)}` : said;
        await bench.kill(name);
        const again = start();
        const ending = await again.endingWithin(5000);
        if (ending !== undefined && !/its disk is full/.test(ending.text))
          throw new Deviation(`a start does not say that the disk is full: ${lastLine(ending.text)}`);
        const second = ending === undefined ? "starts" : lastLine(ending.text);
        ballast.free();
        await bench.kill(name);
        start();
        return `${seen.slice(0, 90)}; started again while full: ${second.slice(0, 90)}; ${await bench.returns(name)}`;
      }),
  },
];

interface DiskShape {
  /** The disk has this much, plus twice the directory's size: the node may have to fetch a snapshot first. */
  readonly spareMib: number;
  /** For `kvd start`. */
  readonly flags: readonly string[];
}

interface SmallDisk {
  readonly name: string;
  readonly start: () => ReturnType<Bench["start"]>;
  readonly ballast: Ballast;
  /** Enlarges the disk while the node runs. */
  readonly grow: () => void;
}

/** Runs a follower on a small disk while `use` lasts. */
async function onSmallDisk(
  bench: Bench,
  { spareMib, flags }: DiskShape,
  use: (disk: SmallDisk) => Promise<string>,
): Promise<string> {
  const mount = join(bench.directory, "small-disk");
  mkdirSync(mount, { recursive: true });
  const { name, dir } = await bench.victim();
  const usedMib = Number.parseInt(
    execFileSync("du", ["-sm", "--apparent-size", dir], { encoding: "utf8" }),
    10,
  );
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${2 * usedMib + spareMib}m`, "tmpfs", mount]);
  const data = join(mount, "data");
  const ballast = new Ballast(mount);
  const grow = () => execFileSync("mount", ["-o", `remount,size=${6 * usedMib + 300}m`, mount]);
  const start = () => bench.start(name, { dir: data, extra: flags });
  try {
    bench.copy(dir, data);
    start();
    await bench.returns(name);
    const seen = await use({ name, start, ballast, grow });
    await bench.stop(name);
    bench.copy(data, dir);
    bench.start(name);
    await bench.returns(name);
    return seen;
  } finally {
    if (bench.daemon(name).dir === data) await bench.kill(name);
    execFileSync("umount", [mount]);
  }
}

/** A file that takes up space on the disk. */
class Ballast {
  readonly #mount: string;
  readonly #file: string;

  constructor(mount: string) {
    this.#mount = mount;
    this.#file = join(mount, "ballast");
  }

  /** Fills the disk until `leftBytes` are left, or as near to that as it allows. */
  fill(leftBytes: number): void {
    const file = openSync(this.#file, "w");
    const block = new Uint8Array(64 * 1024);
    try {
      while (this.#freeBytes > leftBytes) writeSync(file, block);
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "ENOSPC")) throw error;
    } finally {
      closeSync(file);
    }
  }

  free(): void {
    rmSync(this.#file, { force: true });
  }

  get #freeBytes(): number {
    return diskSpace(this.#mount).freeBytes;
  }
}

async function alarmsOf(bench: Bench, name: string): Promise<string> {
  return (await bench.status(name))?.alarms.join("; ") ?? "it does not answer";
}

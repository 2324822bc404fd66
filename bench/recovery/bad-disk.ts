import { mkdirSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/core/base/assert.ts";
import { diskSpace } from "../../src/system/io/disk-space.ts";
import { outputOf } from "../../test/framework/processes/processes.ts";
import type { Contender } from "./contender.ts";
import { settle } from "./faults.ts";

const LEFT_BYTES = 8e6;

/** A server's data lie on a volume whose image is a file on another volume. Freezing that outer one stalls the disk. */
interface Disk {
  readonly data: string;
  readonly outer: string;
}

/** Resolves when the fault is over. */
export type DiskFault = (disk: Disk, seconds: number) => Promise<unknown>;

export const NEARLY_FULL: DiskFault = async ({ data }, seconds) => {
  await outputOf(["fallocate", "--length", `${diskSpace(data).freeBytes - LEFT_BYTES}`, `${data}/ballast`]);
  await sleep(1000 * seconds);
  rmSync(`${data}/ballast`);
};

/** The shell has a session of its own, so it thaws the volume even if the bench is interrupted. */
export const STALLED: DiskFault = ({ outer }, seconds) =>
  outputOf([
    "setsid",
    "--fork",
    "--wait",
    "sh",
    "-c",
    'fsfreeze -f "$0" && sleep "$1" && fsfreeze -u "$0"',
    outer,
    `${seconds}`,
  ]);

/**
 * The longest time without a successful put, in ms, while the leader's disk has this fault. Rejects if a server ends, or
 * does not catch up afterwards. It leaves the servers stopped.
 */
export async function outageOnBadDisk(
  contender: Contender,
  fault: DiskFault,
  seconds: number,
): Promise<number> {
  const { cluster, dataDirectories } = contender;
  const { generator, system } = cluster;
  const disks = dataDirectories.map((data) => ({ data, outer: `${data}-outer` }));
  for (const server of disks.keys()) await cluster.killServer(server);
  for (const disk of disks) await moveOnto(disk);
  try {
    for (const server of disks.keys()) cluster.startServer(server);
    await cluster.leader();
    generator.send("probe", { endpoints: system.endpoints.join(",") });
    await generator.read();
    await fault(present(disks[await cluster.leader()], "each server has a disk"), seconds);
    generator.mark();
    const [, longestMs] = (await generator.read()).split(" ");
    await settle(contender);
    return Number(longestMs);
  } finally {
    for (const server of disks.keys()) await cluster.killServer(server);
    for (const { data, outer } of disks) await outputOf(["umount", "--lazy", data, outer]);
  }
}

async function moveOnto({ data, outer }: Disk): Promise<void> {
  mkdirSync(outer);
  await mountCopy(outer, `${outer}.image`, "1G");
  await mountCopy(data, `${outer}/image`, "500M");
  await outputOf(["chmod", "700", data]);
}

/** Covers a directory with a new volume that has the same files. No blocks are reserved for root, who runs the servers. */
async function mountCopy(directory: string, image: string, size: string): Promise<void> {
  await outputOf(["mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-d", directory, image, size]);
  await outputOf(["mount", "-o", "loop", image, directory]);
}

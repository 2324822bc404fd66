import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { outputOf } from "../../test/framework/processes/processes.ts";
import type { Cluster } from "./cluster.ts";

/** Cloud disks of 3,000 writes a second commonly take this much. */
const BYTES_PER_SECOND = 125 * 2 ** 20;
const CGROUPS = "/sys/fs/cgroup";
const BLKIO = join(CGROUPS, "blkio");
const REMOVAL_TRIES = 100;
const REMOVAL_WAIT_MS = 20;

const groups: string[] = [];
// This runs after the handler that kills the servers, and a group can be removed only once its process is gone.
process.on("exit", () => {
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  for (const group of groups) {
    for (let tries = 0; tries < REMOVAL_TRIES && isOccupied(group); tries++)
      Atomics.wait(sleeper, 0, 0, REMOVAL_WAIT_MS);
    if (!isOccupied(group)) rmdirSync(group);
  }
});

/** Puts each running server into a control group of its own, in which the kernel queues its writes. */
export async function limitDisks(cluster: Cluster, writesPerSecond: number): Promise<void> {
  try {
    const disk = await diskOf(cluster.system.directory);
    const isVersionOne = existsSync(BLKIO);
    const limits = isVersionOne
      ? {
          "blkio.throttle.write_iops_device": `${disk} ${writesPerSecond}`,
          "blkio.throttle.write_bps_device": `${disk} ${BYTES_PER_SECOND}`,
        }
      : { "io.max": `${disk} wiops=${writesPerSecond} wbps=${BYTES_PER_SECOND}` };
    for (const pid of cluster.pids()) {
      const group = join(isVersionOne ? BLKIO : CGROUPS, `kvd-bench-${pid}`);
      mkdirSync(group);
      groups.push(group);
      for (const [file, text] of Object.entries({ ...limits, "cgroup.procs": `${pid}` }))
        writeFileSync(join(group, file), text, { flag: "r+" });
    }
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const needs = "root, the kernel's I/O controller, and a TMPDIR on a block device";
    throw new Error(`--disk-writes needs ${needs}: ${reason}`, { cause: error });
  }
}

/** MAJOR:MINOR of the disk that holds a directory. The kernel limits only whole disks, not their partitions. */
async function diskOf(directory: string): Promise<string> {
  const device = `/sys/dev/block/${await outputOf(["findmnt", "-no", "MAJ:MIN", "--target", directory])}`;
  return readFileSync(`${device}${existsSync(`${device}/partition`) ? "/.." : ""}/dev`, "utf8").trim();
}

function isOccupied(group: string): boolean {
  return readFileSync(join(group, "cgroup.procs"), "utf8") !== "";
}

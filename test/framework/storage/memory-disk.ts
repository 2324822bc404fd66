import { setImmediate as nextPass } from "node:timers/promises";
import { SimulatedDisk } from "../../../src/lab/disk/simulated-disk.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { initDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import { crypto, IDENTITY } from "./storage-fixture.ts";

export const IN_MEMORY = "/data";

/** The lab's disk in real time, without faults, and with the sizes of production. */
export function memoryDisk(volume = new Volume()): SimulatedDisk {
  return new SimulatedDisk(volume, { sizes: SIZES, later: setImmediate, wait: () => nextPass() });
}

/** Such a disk with a new data directory at IN_MEMORY. */
export async function initialisedInMemory(
  identity = IDENTITY,
  volume = new Volume(),
): Promise<SimulatedDisk> {
  const disk = memoryDisk(volume);
  await initDataDirectory(IN_MEMORY, identity, crypto, { disk });
  return disk;
}

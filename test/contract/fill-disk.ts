import { Volume } from "../../src/lab/disk/volume.ts";
import { commitNew } from "../../src/node/storage/lmdb/failed-commits.ts";
import { SYSTEM_DISK } from "../../src/node/storage/lmdb/system-disk.ts";
import { memoryDisk } from "../framework/storage/memory-disk.ts";

// Fills a disk of 2 MiB, empties it, and prints what works meanwhile. Without a mount point, the disk is simulated.

const [mountPoint] = process.argv.slice(2);
const volume = new Volume();
volume.capacityBytes = 2 * 1024 * 1024;
const disk = mountPoint === undefined ? memoryDisk(volume) : SYSTEM_DISK;
const path = `${mountPoint ?? ""}/data`;
const BLOCK = new Uint8Array(64 * 1024);
const put = (key: number) => [{ table: "a", key: Uint8Array.of(key), value: new Uint8Array(200_000) }];

disk.makeDirectory(path);
let environment = await disk.createEnvironment(path, ["a"]);
await environment.commit(put(1));

async function reportCommit(key: number): Promise<void> {
  const outcome = await commitNew(environment, path, put(key)).then(
    () => "done",
    ({ cause }) => (/ENOSPC|No space left/.test(cause.message) ? "no space" : cause),
  );
  console.log(`a commit: ${outcome}`);
}

try {
  for (let blocks = 1; blocks < 100; blocks++) disk.overwrite(`${path}/filler`, Array(blocks).fill(BLOCK));
} catch (error) {
  console.log(`a growing file: ${(error as NodeJS.ErrnoException).code}`);
}
console.log(`is full: ${disk.isFull(path)}`);
const file = disk.openSectors(`${path}/filler`, {});
console.log(`a write in place: ${(await new Promise((resolve) => file.write(BLOCK, 0, resolve))) ?? "done"}`);
file.close();
await reportCommit(2);
await environment.close();

disk.remove(`${path}/filler`);
console.log(`is full: ${disk.isFull(path)}`);
disk.checkEnvironment(path);
environment = disk.openEnvironment({ path, tables: ["a"], mode: "write" });
await reportCommit(3);
console.log(`rows: ${Array.from(environment.range("a", {}), ({ key }) => key[0])}`);
await environment.close();

import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { Disk } from "../../../src/node/storage/disk.ts";
import type { RowOperation } from "../../../src/node/storage/format/record.ts";
import { memoryDisk } from "../../framework/storage/memory-disk.ts";

const row = (number: number, bytes = 1): RowOperation => ({
  table: "a",
  key: Uint8Array.of(number),
  value: new Uint8Array(bytes),
});

/** All that a power cut can leave of what `write` has done. */
async function outcomes(write: (disk: Disk) => unknown, read: (disk: Disk) => unknown): Promise<string[]> {
  const found = new Set<string>();
  for (let seed = 1; seed <= 60; seed++) {
    const volume = new Volume();
    await write(memoryDisk(volume));
    volume.root.cutPower(new SeededRandom(seed));
    found.add(String(read(memoryDisk(volume))));
  }
  return [...found].sort();
}

t.test("a power cut keeps or loses each sector and each name that is not synced", async (t) => {
  const write = (disk: Disk): void => {
    disk.overwrite("/file", [new Uint8Array(1024).fill(1)]);
    for (const path of ["/file", "/"]) disk.sync(path);
    disk.overwrite("/file", [new Uint8Array(1024).fill(2)]);
    disk.makeDirectory("/new");
  };
  const sectors = (disk: Disk) => disk.read("/file").filter((_, at) => at % 512 === 0);
  t.same(await outcomes(write, sectors), ["1,1", "1,2", "2,1", "2,2"]);
  t.same(await outcomes(write, (disk) => disk.exists("/new")), ["false", "true"]);
});

t.test("a power cut takes back only the commits that are not synced", async (t) => {
  const options = { path: "/", tables: ["a"], mode: "write" } as const;
  const write = async (disk: Disk): Promise<void> => {
    await (await disk.createEnvironment("/", ["a"])).commit([row(1)]);
    disk.sync("/");
    await disk.openEnvironment({ ...options, unsafeNoSync: true }).commit([row(2), row(3)]);
  };
  t.same(await outcomes(write, (disk) => disk.openEnvironment(options).rows("a")), ["1", "3"]);
});

t.test("a full disk fails the commit that needs more space", async (t) => {
  const volume = new Volume();
  const environment = await memoryDisk(volume).createEnvironment("/a", ["a"]);
  volume.capacityBytes = volume.root.bytes + 20_000;
  await environment.commit([row(1, 10_000)]);
  await t.rejects(environment.commit([row(2, 10_000)]), { code: "ENOSPC" });
});

t.test("a flipped bit in a key hides its row, and others with it", async (t) => {
  const volume = new Volume();
  const disk = memoryDisk(volume);
  const environment = await disk.createEnvironment("/a", ["a"]);
  await environment.commit([1, 2, 3].map((number) => row(number)));
  for (const [, file] of volume.root.environments())
    file.flip(present(file.latest?.table("a").rows[1], "a row"), "key", 7);
  t.same(
    [1, 2, 3].map((number) => environment.get("a", Uint8Array.of(number)) !== undefined),
    [true, false, false],
  );
  t.throws(() => disk.checkEnvironment("/a"), /keys out of order/);
});

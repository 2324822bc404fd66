import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { present } from "../../src/core/base/assert.ts";
import { type EnvironmentFile, flipBit } from "../../src/lab/disk/environment-file.ts";
import { Volume } from "../../src/lab/disk/volume.ts";
import type { Disk, Row } from "../../src/node/storage/disk.ts";
import type { RowOperation } from "../../src/node/storage/format/record.ts";
import { DATA_FILE } from "../../src/node/storage/format/schema.ts";
import { SYSTEM_DISK } from "../../src/node/storage/lmdb/system-disk.ts";
import { canMount, PRIVATE_MOUNTS } from "../framework/processes/private-mounts.ts";
import { moduleAt } from "../framework/repository.ts";
import { memoryDisk } from "../framework/storage/memory-disk.ts";
import { scratch } from "../framework/storage/scratch.ts";
import { pattern } from "../framework/storage/storage-fixture.ts";

const key = (number: number): Uint8Array => Uint8Array.of(number);
const put = (number: number, bytes = 3): RowOperation => ({
  table: "a",
  key: key(number),
  value: pattern(bytes, number),
});
const numbersOf = (rows: Iterable<Row>) => Array.from(rows, (row) => row.key[0]);

/** Flips the highest bit in the key of `put(4)`, in the closed file of an environment. */
type FlipKey = (file: string) => void;

/** What the storage relies on. `make` returns a disk, a path on it that does not exist, and a way to damage it. */
function diskContract(t: Test, make: (t: Test) => readonly [Disk, string, FlipKey]): void {
  const filled = async (t: Test) => {
    const [disk, path, flipKey] = make(t);
    disk.makeDirectory(path);
    const environment = await disk.createEnvironment(path, ["a"]);
    await environment.commit([put(6), put(2), put(4), put(8), { table: "a", key: key(8), value: undefined }]);
    return { disk, path, environment, flipKey };
  };

  t.test("names are made, listed, renamed and removed with all that is below them", async (t) => {
    const [disk, path] = make(t);
    t.throws(() => disk.list(path), { code: "ENOENT" });
    t.throws(() => disk.makeDirectory(`${path}/a`), { code: "ENOENT" });
    for (const one of [path, `${path}/a`]) disk.makeDirectory(one);
    t.throws(() => disk.makeDirectory(path), { code: "EEXIST" });
    disk.overwrite(`${path}/a/file`, [key(1)]);
    disk.rename(`${path}/a`, `${path}/b`);
    await disk.syncInBackground(path);
    t.same(
      [disk.list(path), disk.isDirectory(`${path}/b`), disk.isDirectory(`${path}/b/file`)],
      [["b"], true, false],
    );
    await disk.removeInBackground(`${path}/b`);
    disk.remove(`${path}/b`);
    t.same([disk.list(path), disk.exists(`${path}/b/file`), disk.isFull(path)], [[], false, false]);
  });

  t.test("a file is overwritten in place, and a write ends in a later iteration", async (t) => {
    const [disk, path] = make(t);
    disk.overwrite(path, [Uint8Array.of(1, 2), Uint8Array.of(3, 4)]);
    disk.overwrite(path, [key(5)]);
    const file = disk.openSectors(path, {});
    const order: unknown[] = [];
    await new Promise((resolve) => {
      file.write(key(6), 2, (error) => resolve(order.push(error)));
      order.push("begun");
    });
    file.close();
    t.same(
      [order, [...disk.read(path)]],
      [
        ["begun", undefined],
        [5, 2, 6, 4],
      ],
    );
  });

  t.test(
    "rows are read in the order of their keys, also after the environment is opened again",
    async (t) => {
      const { disk, path, environment: first } = await filled(t);
      await first.close();
      disk.checkEnvironment(path);
      t.throws(() => disk.checkEnvironment(path, (one) => one[0] !== 4), { code: "damaged" });
      t.throws(() => disk.checkEnvironment(`${path}/none`), { code: "missing" });
      t.same([disk.lacksKey(path, "a", key(4)), disk.lacksKey(path, "a", key(5))], [false, true]);
      const environment = disk.openEnvironment({ path, tables: ["a"], mode: "write" });
      t.teardown(() => environment.close());
      const bounds = { start: key(3), end: key(6) };
      t.same(
        [numbersOf(environment.range("a", {})), numbersOf(environment.range("a", bounds))],
        [[2, 4, 6], [4]],
      );
      t.same(
        [environment.rows("a"), environment.count("a", bounds), environment.lastKey("a")?.[0]],
        [3, 1, 6],
      );
      t.same(
        Array.from(environment.keys("a", { start: key(2), end: key(6) }), (one) => one[0]),
        [2, 4],
      );
      const pinned = environment.pin("a", key(2));
      t.same(
        [1, 4, 5, 9].map((at) => environment.rowUpTo("a", key(at), pinned)?.key[0]),
        [undefined, 4, 4, 6],
      );
    },
  );

  t.test("a missing key is also known in a table of several pages", async (t) => {
    const { disk, path, environment } = await filled(t);
    await environment.commit(Array.from({ length: 100 }, (_, at) => put(2 * at, 500)));
    await environment.close();
    t.strictSame(
      [0, 1, 100, 101, 198, 199].map((at) => disk.lacksKey(path, "a", key(at))),
      [false, true, false, true, false, true],
    );
  });

  t.test("a flipped key stays in its place and hides a sound row, and the check finds it", async (t) => {
    const { disk, path, environment: first, flipKey } = await filled(t);
    await first.close();
    flipKey(`${path}/${DATA_FILE}`);
    t.throws(() => disk.checkEnvironment(path), { code: "damaged" });
    const environment = disk.openEnvironment({ path, tables: ["a"], mode: "write" });
    t.teardown(() => environment.close());
    t.same(numbersOf(environment.range("a", {})), [2, 132, 6]);
    t.same(
      [2, 4, 6].filter((at) => environment.get("a", key(at)) !== undefined),
      [2],
    );
  });

  t.test("the next read overwrites what `peek` has returned, but not what `get` has", async (t) => {
    const { environment } = await filled(t);
    t.teardown(() => environment.close());
    const [got, peeked] = [environment.get("a", key(2)), environment.peek("a", key(2))];
    environment.peek("a", key(4));
    t.same([[...(got ?? [])], [...(peeked ?? [])]], [[...pattern(3, 2)], [...pattern(3, 4)]]);
  });

  t.test("a reader sees no later commit, and keeps the file from reusing pages", async (t) => {
    const { environment } = await filled(t);
    t.teardown(() => environment.close());
    const growth = (): number => {
      const before = environment.fileBytes();
      for (let count = 0; count < 20; count++) environment.commitNow([put(9, 40_000)]);
      return environment.fileBytes() - before;
    };
    const pinned = environment.pin("a", key(2));
    t.ok(growth() >= 20 * 40_000);
    t.same(numbersOf(environment.range("a", {}, pinned)), [2, 4, 6]);
    environment.unpin(pinned);
    t.same(
      [environment.tableBytes("a").large, numbersOf(environment.range("a", {}))],
      [40_960, [2, 4, 6, 9]],
    );
    t.ok(growth() < 5 * 40_000);
  });

  for (const [method, outcome, left] of [
    ["commit", "has written the other rows", [1, 2, 4, 6, 7, 9]],
    ["commitNow", "has written nothing", [2, 4, 6, 7]],
  ] as const) {
    t.test(`${method} fails when an appended row is not the last, and ${outcome}`, async (t) => {
      const { disk, path, environment: first } = await filled(t);
      await first[method]([{ ...put(7), isLast: true }]);
      const misplaced = [put(1), { ...put(5), isLast: true }, put(9)];
      await t.rejects(async () => first[method](misplaced), /could not be appended/);
      await first.close();
      const environment = disk.openEnvironment({ path, tables: ["a"], mode: "write" });
      t.teardown(() => environment.close());
      t.same(numbersOf(environment.range("a", {})), left);
    });
  }
}

t.test("the machine's disk", async (t) => {
  const flipKey: FlipKey = (file) => {
    const bytes = readFileSync(file);
    flipBit(bytes, 8 * bytes.lastIndexOf(Buffer.concat([key(4), pattern(3, 4)])) + 7);
    writeFileSync(file, bytes);
  };
  diskContract(t, (t) => [SYSTEM_DISK, scratch(t), flipKey]);
});

t.test("the simulated disk", async (t) =>
  diskContract(t, () => {
    const volume = new Volume();
    const flipKey: FlipKey = (path) => {
      const file = volume.find(path) as EnvironmentFile;
      file.flip(present(file.latest?.table("a").rows[1], "it has rows"), "key", 7);
    };
    return [memoryDisk(volume), "/data", flipKey];
  }),
);

t.test("a full disk refuses to grow, keeps its commits, and works again when there is space", async (t) => {
  const child = [process.execPath, fileURLToPath(moduleAt(import.meta, "fill-disk.ts"))] as const;
  const check = (t: Test, [program, ...args]: readonly [string, ...string[]]) => {
    const { stdout, stderr } = spawnSync(program, args, { encoding: "utf8", timeout: 60_000 });
    const expected = [
      "a growing file: ENOSPC",
      "is full: true",
      "a write in place: done",
      "a commit: no space",
      "is full: false",
      "a commit: done",
      "rows: 1,3",
    ];
    t.same(stdout.trim().split("\n"), expected, { stderr });
  };
  t.test("the simulated disk", async (t) => check(t, child));
  t.test("the machine's disk", { skip: !canMount && "needs the right to mount" }, async (t) => {
    const script = 'mkdir "$3" && mount -t tmpfs -o size=2m tmpfs "$3" && exec "$@"';
    check(t, ["unshare", ...PRIVATE_MOUNTS, "sh", "-c", script, "sh", ...child, scratch(t)]);
  });
});

import { join } from "node:path";
import { setImmediate as nextPass } from "node:timers/promises";
import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { KEY_BYTES_MAX } from "../../../src/core/base/limits.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { initDataDirectory, openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { createEnvironment, LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { scratch } from "../../framework/storage/scratch.ts";
import { crypto, deps, IDENTITY } from "../../framework/storage/storage-fixture.ts";

t.test("a state asks for the keys only while the disk is being read, and takes any key", async (t) => {
  const path = join(scratch(t), "data");
  await initDataDirectory(path, IDENTITY, crypto);
  const answers = [false, true, false];
  const storage = await openDataDirectory(path, {
    ...deps,
    watchDiskReads: () => () => answers.shift() === true,
  });
  const asked: number[] = [];
  for (const call of [1, 2, 3])
    storage.state(ROOT_GROUP).prefetch?.(() => {
      asked.push(call);
      return [0, 0, KEY_BYTES_MAX, KEY_BYTES_MAX + 1, 5000, 100_000].map((length) => new Uint8Array(length));
    });
  t.same(asked, [2]);
  await storage.close();
});

t.test("prefetches of keys of all lengths go with commits and with closing", async (t) => {
  const random = new SeededRandom(1);
  const path = join(scratch(t), "state");
  const keys = Array.from({ length: 3000 }, (_, index) => random.bytes(4 + (index % KEY_BYTES_MAX)));
  const some = (count: number) =>
    Array.from({ length: count }, () => keys[random.below(keys.length)] as Uint8Array);
  const stored = new Map<Uint8Array, Uint8Array>();
  let environment = await createEnvironment(path, ["keys"]);
  for (let round = 0; round < 20; round++) {
    const rows = some(200).map((key) => ({
      table: "keys",
      key,
      value: random.bytes(1 + random.below(6000)),
    }));
    for (const { key, value } of rows) stored.set(key, value);
    let isDurable = false;
    void environment.commit(rows).then(() => {
      isDurable = true;
    });
    for (; !isDurable; await nextPass()) environment.prefetch("keys", some(random.below(1500)));
    environment.prefetch("keys", keys);
    await environment.close();
    environment = new LmdbEnvironment({ path, tables: ["keys"], mode: "write" });
  }
  t.ok(
    [...stored].every(([key, value]) =>
      Buffer.from(value).equals(environment.get("keys", key) as Uint8Array),
    ),
  );
  await environment.close();
});

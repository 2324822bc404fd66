import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { createEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { requireEngine } from "../../../../src/system/io/lmdb-engine.ts";
import { initialised, scratch } from "../../../framework/storage/scratch.ts";
import {
  deps,
  entryWrite,
  flush,
  flushOf,
  learned,
  pattern,
  promise,
  stillTimers,
  truncate,
  write,
} from "../../../framework/storage/storage-fixture.ts";

t.test("a few large slots that were truncated leave the disk without another write", async (t) => {
  const ticks: (() => void)[] = [];
  const every = (_periodMs: number, action: () => void) => {
    ticks.push(action);
    return { cancel: () => undefined };
  };
  const storage = await openDataDirectory(await initialised(t), {
    ...deps,
    timers: { ...stillTimers, every },
  });
  await write(storage, promise(1));
  for (let at = 1; at <= 12; at++)
    await write(storage, entryWrite(at, pattern(500_000, at)), learned(at + 1));
  await flush(storage.state(ROOT_GROUP), flushOf(1, 13, [], 0));
  await write(storage, truncate(13));
  const before = storage.logBytes();
  t.ok(before > 6_000_000);
  for (const tick of [...ticks, ...ticks]) tick();
  while (storage.logBytes() > 100_000) await new Promise(setImmediate);
  await storage.close();
});

t.test("nothing is kept of an environment that was closed", async (t) => {
  const { allDbs } = requireEngine();
  const before = allDbs.size;
  for (let number = 0; number < 20; number++) {
    const environment = await createEnvironment(`${scratch(t)}-${number}`, ["chunks"]);
    await environment.close();
  }
  t.equal(allDbs.size, before);
});

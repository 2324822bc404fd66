import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import {
  readSnapshotsOffline,
  readStateOffline,
} from "../../../../src/node/storage/offline/offline-state.ts";
import { initialised } from "../../../framework/storage/scratch.ts";
import {
  crypto,
  deps,
  entryWrite,
  flush,
  flushOf,
  learned,
  pattern,
  promise,
  write,
} from "../../../framework/storage/storage-fixture.ts";

t.test("a state says how far it is, while its node runs and afterwards", async (t) => {
  const path = await initialised(t);
  t.match(await readStateOffline(path, 1, crypto), {
    kind: "state",
    directory: "state-1",
    mark: { watermark: 1 },
  });
  const storage = await openDataDirectory(path, deps);
  await write(storage, promise(1), ...[1, 2, 3].map((at) => entryWrite(at, pattern(9, at))), learned(4));
  await flush(storage.state(ROOT_GROUP), flushOf(1, 4, [], 0));
  const running = await readStateOffline(path, 1, crypto);
  t.match(running, { kind: "state", mark: { watermark: slot(4) } });
  await storage.close();
  t.strictSame(await readStateOffline(path, 1, crypto), running);
  t.same(await readSnapshotsOffline(path, crypto), []);
});

t.test("a missing, damaged or condemned state is reported with its reason", async (t) => {
  const path = await initialised(t);
  t.match(await readStateOffline(path, 2, crypto), { kind: "unusable", directory: "state-2" });
  writeFileSync(join(path, "state-1", "condemned"), "a record failed verification\n");
  t.match(await readStateOffline(path, 1, crypto), {
    kind: "unusable",
    reason: "a record failed verification",
  });
  rmSync(join(path, "state-1", "condemned"));
  writeFileSync(join(path, "state-1", "data.mdb"), "no database");
  t.match(await readStateOffline(path, 1, crypto), { kind: "unusable" });
});

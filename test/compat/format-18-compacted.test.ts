import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import t from "tap";
import { Bound } from "../../src/core/base/bounds.ts";
import { ROOT_GROUP, slot } from "../../src/core/base/ids.ts";
import { EventHistory } from "../../src/core/kv/history/event-history.ts";
import { PastRecord } from "../../src/core/kv/history/past-record.ts";
import { WorkBudget } from "../../src/core/kv/history/work-budget.ts";
import { Machine } from "../../src/core/kv/machine.ts";
import { Overlay } from "../../src/core/kv/memtable/overlay.ts";
import { openDataDirectory } from "../../src/node/storage/data-directory.ts";
import { batch, command, put, text } from "../framework/fixtures/test-state.ts";
import { scratch } from "../framework/storage/scratch.ts";
import { crypto, deps, flush } from "../framework/storage/storage-fixture.ts";

/**
 * A member's directory as 0.2.0 left it. Revisions 1 to 3 wrote "overwritten", "deleted" and "untouched", and are
 * compacted. Revision 4 wrote "recent". Revisions 5 to 7 overwrote the first key, deleted the second, and overwrote "recent".
 */
const ARCHIVE = "test/compat/format-18-compacted.tar.gz";

t.test(
  "records that 0.2.0 dropped are refused, and those that it still had are kept from now on",
  async (t) => {
    const directory = dirname(scratch(t));
    execFileSync("tar", ["xzf", ARCHIVE, "-C", directory]);
    const storage = await openDataDirectory(join(directory, "n2"), deps);
    const disk = storage.state(ROOT_GROUP);
    const { watermark, meta, digest, stateHash, membership } = disk.recovered;
    t.match(meta, { revision: 7, compacted: 3 });
    const state = new Overlay(disk, watermark);
    const machine = new Machine(state, disk.recovered, crypto);
    const deadlineMs = meta.timeMs + 1000;
    state.add(
      machine.apply(watermark, batch(0, command(put("untouched", "new"), { sequence: 1, deadlineMs })))
        .effects,
    );
    state.seal();
    const flushBatch = state.nextFlush(slot(watermark + 1));
    if (flushBatch === undefined) throw new Error("it is sealed");
    await flush(disk, { ...flushBatch, digest, stateHash, membership });

    const source = { state: disk, events: new EventHistory(disk, machine) };
    const at = (key: string, revision: number): string => {
      const found = new PastRecord(source, text(key), revision).run(new WorkBudget(new Bound(1000)));
      if (found?.kind !== "known") return `known from ${found?.since} on`;
      return found.record === undefined ? "absent" : Buffer.from(found.record.value).toString();
    };
    t.same([at("overwritten", 4), at("overwritten", 5)], ["known from 5 on", "new"]);
    t.same([at("deleted", 5), at("deleted", 6)], ["known from 6 on", "absent"]);
    t.same([at("recent", 3), at("recent", 6)], ["absent", "1"]);
    t.same([at("untouched", 3), at("untouched", 8)], ["old untouched ".repeat(10), "new"]);
    await storage.close();
  },
);

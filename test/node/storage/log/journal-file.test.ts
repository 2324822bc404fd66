import { promisify } from "node:util";
import t from "tap";
import { JOURNAL_FILE, JournalFile } from "../../../../src/node/storage/log/journal-file.ts";
import {
  BLOCK_SECTORS,
  decodeJournal,
  FIRST_POSITION,
  RING_SECTORS,
} from "../../../../src/node/storage/log/journal-layout.ts";
import { memoryDisk } from "../../../framework/storage/memory-disk.ts";
import { CHECKSUMS, rowOf } from "../memory-ring.ts";

t.test("a commit that passes the end of the ring is whole when it is done", async (t) => {
  const disk = memoryDisk();
  disk.makeDirectory("/log");
  const journal = new JournalFile({ path: "/log" }, CHECKSUMS, disk);
  t.teardown(() => journal.close());
  const lastBlock = FIRST_POSITION + RING_SECTORS - BLOCK_SECTORS;
  const twoBlocks = [rowOf("entries", 1, 3000), rowOf("entries", 2, 3000)];
  await promisify(journal.write.bind(journal))(lastBlock, twoBlocks);
  const { operations } = decodeJournal(CHECKSUMS, disk.read(`/log/${JOURNAL_FILE}`), lastBlock);
  t.strictSame(operations, twoBlocks);
});

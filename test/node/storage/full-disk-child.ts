import { cpSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import type { SnapshotSpace } from "../../../src/node/storage/snapshot.ts";
import { diskSpace } from "../../../src/system/io/disk-space.ts";
import { deps, receiveWhole } from "../../framework/storage/storage-fixture.ts";

/**
 * Lets snapshots run out of space on a small disk, and prints what became of each:
 * `full-disk-child.js SOURCE TARGET DISK`. SOURCE has keys, and TARGET has none.
 */
const [source = "", target = "", disk = ""] = process.argv.slice(2);
const [from, to, ballast] = [join(disk, "from"), join(disk, "to"), join(disk, "ballast")];
/** Enough to open an environment, and too little for the keys. */
const LITTLE_BYTES = 300 * 1024;

function fill(leftBytes: number): void {
  rmSync(ballast, { force: true });
  writeFileSync(ballast, new Uint8Array(diskSpace(disk).freeBytes - leftBytes));
}

const copiesIn = (path: string): string =>
  readdirSync(path)
    .filter((name) => /^(snapshot|state)-/.test(name))
    .sort()
    .join(" ");

/** Runs `work`, and waits until the files of a dropped snapshot are gone. */
async function attempt(
  name: string,
  path: string,
  fits: boolean,
  work: (space: SnapshotSpace, done: () => void) => void,
): Promise<void> {
  const before = readdirSync(path).length;
  const end = await new Promise((resolve) =>
    work({ fits: () => fits, onDropped: () => resolve("dropped") }, () => resolve("done")),
  );
  while (end === "dropped" && readdirSync(path).length > before) await setTimeout(10);
  console.log(`${name}: ${end}`);
  rmSync(ballast, { force: true });
}

cpSync(source, from, { recursive: true });
cpSync(target, to, { recursive: true });
const [maker, taker] = [await openDataDirectory(from, deps), await openDataDirectory(to, deps)];
const made = maker.snapshots(ROOT_GROUP);

function receive(space: SnapshotSpace, done: () => void): void {
  const receiver = receiveWhole(
    taker.snapshots(ROOT_GROUP),
    present(made.latest, "a snapshot was made"),
    space,
  );
  const index = receiver.nextMissing(0);
  if (index + 1 === receiver.manifest?.chunks) done();
  else receiver.add(index, present(made.readChunk(index), "it is whole"), () => receive(space, done));
}

await attempt("made, told to stop", from, false, (space, done) => made.write(done, space));
fill(LITTLE_BYTES);
await attempt("made, disk full", from, true, (space, done) => made.write(done, space));
await attempt("made", from, true, (space, done) => made.write(done, space));
await attempt("received, told to stop", to, false, receive);
fill(LITTLE_BYTES);
await attempt("received, disk full", to, true, receive);
await attempt("received", to, true, receive);
await maker.close();
await taker.close();

// The state in `to` lacks its last chunk. The snapshot in `from` is whole.
for (const path of [from, to]) {
  fill(0);
  const start = await openDataDirectory(path, deps).then(
    (storage) => storage.close().then(() => "starts"),
    () => "refuses",
  );
  console.log(`${start} with ${copiesIn(path)}`);
}

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { DATA_FILE } from "../../../../src/node/storage/format/schema.ts";
import { checkLmdbFile } from "../../../../src/node/storage/lmdb/lmdb-check.ts";
import { createEnvironment, LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { scratch } from "../../../framework/storage/scratch.ts";

t.test(
  "in a deep tree whose pages lie all over the file, any key that leaves its place is found",
  async (t) => {
    const path = scratch(t);
    const environment = await createEnvironment(path, ["a"]);
    const keyOf = (index: number) => Buffer.from(`key ${String(index).padStart(5, "0")}.`);
    await environment.commit(
      Array.from({ length: 2000 }, (_, at) => {
        return {
          table: "a",
          key: keyOf((at * 997) % 2000),
          value: new Uint8Array(at % 50 === 0 ? 9000 : 600),
        };
      }),
    );
    await environment.close();
    checkLmdbFile(path);
    const file = join(path, DATA_FILE);
    const sound = readFileSync(file);
    // Some of these are the last keys of their leaves, which stay in order within the page.
    for (let index = 1000; index < 1012; index++) {
      const bytes = Buffer.from(sound);
      for (let at = bytes.indexOf(keyOf(index)); at >= 0; at = bytes.indexOf(keyOf(index))) bytes[at] = 0xff;
      writeFileSync(file, bytes);
      t.throws(() => checkLmdbFile(path), /has keys out of order/);
    }
    // A branch's second key is cut to four bytes. The page stays in order, but searches would miss its first child.
    const branches = Array.from({ length: sound.length / 4096 }, (_, page) => page * 4096).filter(
      (at) => sound.readUint16LE(at + 18) === 1,
    );
    t.ok(branches.length > 2);
    for (const at of branches) {
      const bytes = Buffer.from(sound);
      bytes.writeUint16LE(4, at + 24 + bytes.readUint16LE(at + 26) + 6);
      writeFileSync(file, bytes);
      t.throws(() => checkLmdbFile(path), /has keys out of order/);
    }
  },
);

t.test("a table with a damaged name is not taken for one that an older format lacks", async (t) => {
  const path = scratch(t);
  const tables = ["audit", "meta"];
  const older = await createEnvironment(path, ["meta"]);
  await older.commit([{ table: "meta", key: Uint8Array.of(1), value: Uint8Array.of(1) }]);
  await older.close();
  const upgraded = new LmdbEnvironment({ path, tables, mode: "write" });
  await upgraded.commit([{ table: "audit", key: Uint8Array.of(1), value: Uint8Array.of(1) }]);
  await upgraded.close();
  const file = join(path, DATA_FILE);
  writeFileSync(file, readFileSync(file, "latin1").replaceAll("audit\0", "aedit\0"), "latin1");
  t.doesNotThrow(() => checkLmdbFile(path), "names have no checksum");
  for (const mode of ["read", "write"] as const)
    t.throws(() => new LmdbEnvironment({ path, tables, mode }), /table audit is missing/, mode);
});

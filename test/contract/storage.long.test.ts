import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { equalBytes } from "../../src/core/base/bytes.ts";
import { Volume } from "../../src/lab/disk/volume.ts";
import { initDataDirectory, openDataDirectory } from "../../src/node/storage/data-directory.ts";
import {
  entryKey,
  LOG_TABLES,
  SNAPSHOT_TABLES,
  STATE_TABLES,
  userKey,
} from "../../src/node/storage/format/schema.ts";
import { chunkKey } from "../../src/node/storage/format/snapshot-chunks.ts";
import { LmdbEnvironment } from "../../src/node/storage/lmdb/lmdb-environment.ts";
import type { Storage } from "../../src/node/storage/storage.ts";
import { IN_MEMORY, initialisedInMemory } from "../framework/storage/memory-disk.ts";
import { pastContract } from "../framework/storage/past-contract.ts";
import { snapshotContract } from "../framework/storage/snapshot-contract.ts";
import { crypto, deps, IDENTITY } from "../framework/storage/storage-fixture.ts";
import type { MakeStorage } from "../framework/storage/storage-under-test.ts";
import { storageContract } from "./storage-contract.ts";

t.test("lmdb", async (t) => {
  const make: MakeStorage = async () => {
    const directory = mkdtempSync(join(tmpdir(), "kvd-contract-"));
    const path = join(directory, "data");
    await initDataDirectory(path, IDENTITY, crypto);
    let open: Storage | undefined;
    return {
      open: async () => {
        open = await openDataDirectory(path, deps);
        return open;
      },
      damage: async (group, slot) => {
        const log = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
        const key = entryKey(group, slot, 1);
        const row = log.get("entries", key);
        const damaged = Uint8Array.from(row ?? []);
        damaged[100] = (damaged[100] ?? 0) ^ 4;
        await log.commit([{ table: "entries", key, value: damaged }]);
        await log.close();
      },
      damageKey: async (group, key) => {
        const [name = ""] = readdirSync(path).filter((one) => one.startsWith("state-"));
        const state = new LmdbEnvironment({ path: join(path, name), tables: STATE_TABLES, mode: "write" });
        const row = Buffer.from(state.get("keys", userKey(group, key)) ?? []);
        await state.close();
        // In place, because a storage that is open would not see a commit.
        const file = join(path, name, "data.mdb");
        const bytes = readFileSync(file);
        for (let at = bytes.indexOf(row); at >= 0; at = bytes.indexOf(row, at + 1))
          bytes.writeUint8(bytes.readUint8(at + row.length - 1) ^ 1, at + row.length - 1);
        writeFileSync(file, bytes, { flag: "r+" });
      },
      damageChunk: async (_group, index) => {
        const [name = ""] = readdirSync(path).filter((one) => one.startsWith("snapshot-"));
        const options = { path: join(path, name), tables: SNAPSHOT_TABLES, mode: "write" as const };
        const snapshot = new LmdbEnvironment(options);
        const damaged = Uint8Array.from(snapshot.get("chunks", chunkKey(index)) ?? []);
        damaged[damaged.length - 1] = (damaged.at(-1) ?? 0) ^ 1;
        await snapshot.commit([{ table: "chunks", key: chunkKey(index), value: damaged }]);
        await snapshot.close();
      },
      dispose: async () => {
        await open?.close().catch(() => undefined);
        rmSync(directory, { recursive: true, force: true });
      },
    };
  };
  storageContract(t, make);
  snapshotContract(t, make);
  pastContract(t, make);
});

t.test("simulated disk", async (t) => {
  const make: MakeStorage = async () => {
    const volume = new Volume();
    const disk = await initialisedInMemory(IDENTITY, volume);
    const flip = async (directory: string, table: string, key: Uint8Array): Promise<void> => {
      for (const [path, file] of volume.root.environments()) {
        const rows = path.includes(directory) ? file.latest?.table(table).rows : undefined;
        const row = rows?.find((one) => equalBytes(one.key, key));
        if (row !== undefined) file.flip(row, "value", 8 * row.value.length - 1);
      }
    };
    return {
      open: () => openDataDirectory(IN_MEMORY, { ...deps, disk }),
      damage: (group, slot) => flip("/log", "entries", entryKey(group, slot, 1)),
      damageKey: (group, key) => flip("/state-", "keys", userKey(group, key)),
      damageChunk: (_group, index) => flip("/snapshot-", "chunks", chunkKey(index)),
      dispose: async () => undefined,
    };
  };
  pastContract(t, make);
  storageContract(t, make);
  snapshotContract(t, make);
});

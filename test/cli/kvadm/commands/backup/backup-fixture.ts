import * as fs from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Test } from "tap";
import { decodeStoredRow } from "../../../../../src/node/storage/format/stored-row.ts";
import { openSnapshotSource } from "../../../../../src/node/storage/snapshots/snapshot-source.ts";
import { SystemCrypto } from "../../../../../src/system/io/system-crypto.ts";
import { BackupDirectory, recordName } from "../../../../../src/tools/backup/format/backup-directory.ts";
import { type BackupRecord, encodeRecord } from "../../../../../src/tools/backup/format/backup-record.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { until } from "../../../../framework/until.ts";

export const HOUR_MS = 3_600_000;

export type BackupFixture = Awaited<ReturnType<typeof startBackupFixture>>;

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** A time after all changes so far, and before the next. */
export async function mark(): Promise<string> {
  await sleep(2);
  const time = new Date().toISOString();
  await sleep(2);
  return time;
}

/** A cluster of one node, and helpers for the backups in a temporary directory. */
export async function startBackupFixture(t: Test) {
  const root = tempDirectory(t);
  const cluster = await startCluster(t, { dir: join(root, "nodes"), nodes: 1, hasHttp: true });
  const client = await cluster.client({ timeoutMs: 60_000 });
  await until("changes have a time", async () => {
    await client.put("start", "");
    for await (const { time } of client.history("start")) return time;
    return undefined;
  });

  /** `@` stands for the test's directory. */
  const wordsOf = (line: string): string[] => line.split(" ").map((word) => word.replace("@", root));
  const backup = (line: string) => cluster.kvadm("backup", ...wordsOf(line));
  const restoreKeys = (line: string) => cluster.kvcli("restore", ...wordsOf(line));
  const json = async (line: string) => JSON.parse((await backup(`${line} -o json`)).stdout);
  const filesIn = (name: string): string[] =>
    (fs.readdirSync(join(root, name), { recursive: true }) as string[])
      .filter((file) => file.includes("/"))
      .sort();

  function copy(from: string, to: string): void {
    fs.rmSync(join(root, to), { recursive: true, force: true });
    fs.cpSync(join(root, from), join(root, to), { recursive: true });
  }

  /** Replaces a record of a backup's first generation by another valid one. */
  function forge(
    name: string,
    index: number,
    change: (record: BackupRecord, file: string) => BackupRecord,
  ): void {
    const directory = new BackupDirectory(join(root, name));
    const record = directory.record(directory.generations[0]?.name ?? "", index);
    const forged = change(record, directory.pathOf(record));
    fs.writeFileSync(join(directory.path, record.folder, recordName(index)), encodeRecord(forged));
  }

  /** The contents of the snapshot that `kvadm backup restore` writes with these arguments. */
  async function restored(line: string) {
    const result = await json(`restore ${line} --out @/out.snap --force`);
    const crypto = new SystemCrypto();
    const source = await openSnapshotSource(crypto, fs.createReadStream(join(root, "out.snap")));
    const { machine } = source.manifest;
    const keys: Record<string, string> = {};
    const hoursLeft: Record<string, number> = {};
    const principals: string[] = [];
    let audit = "";
    const hours = (expiresMs: number): number => Math.round((expiresMs - machine.timeMs) / HOUR_MS);
    for await (const page of source.rows()) {
      for (const row of page.map((stored) => decodeStoredRow(crypto, stored))) {
        if (row.table === "keys" && row.record) keys[text(row.key)] = text(row.record.value);
        if (row.table === "expiries" && row.expiry?.kind === "ttl")
          hoursLeft[text(row.key)] = hours(row.expiry.expiresMs);
        if (row.table === "leases" && row.lease) hoursLeft[`lease ${row.id}`] = hours(row.lease.expiresMs);
        if (row.table === "principals" && row.id !== "#revision") principals.push(row.id);
        if (row.table === "audit" && row.body) audit += text(row.body);
      }
    }
    return { result, machine, keys, hoursLeft, principals, audit };
  }

  async function liveKeys(): Promise<Record<string, string>> {
    const keys: Record<string, string> = {};
    for await (const { key, record } of client.scan()) keys[text(key)] = text(record.value);
    return keys;
  }

  return {
    root,
    cluster,
    client,
    wordsOf,
    backup,
    restoreKeys,
    json,
    filesIn,
    copy,
    forge,
    restored,
    liveKeys,
  };
}

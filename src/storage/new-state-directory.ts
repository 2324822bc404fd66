import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { compareBytes } from "../base/bytes.ts";
import { GROUP_ZERO } from "../base/ids.ts";
import type { Crypto, Fatal } from "../base/seams.ts";
import { removeInBackground, syncInBackground } from "./background-files.ts";
import type { HangGuard } from "./hang-guard.ts";
import { createEnvironment, failStop, type LmdbEnvironment, type RowOperation } from "./lmdb-environment.ts";
import { makeRecord, RECORD_TYPE } from "./record.ts";
import {
  groupKey,
  IDENTITY_KEY,
  type RowTable,
  readRevision,
  STATE_TABLES,
  stateDirectoryName,
} from "./schema.ts";
import type { SnapshotManifest } from "./snapshot.ts";
import type { StoredRow } from "./snapshot-chunks.ts";
import type { NewState } from "./state-build.ts";
import { encodeStateMark, rowCounts } from "./state-rows.ts";
import { ValueReferences } from "./value-references.ts";

export interface NewStateDeps {
  readonly crypto: Crypto;
  readonly fatal: Fatal;
  readonly guard: HangGuard;
  /** The encoded identity of the data directory. */
  readonly identity: Uint8Array;
}

/** A `state-N` that is being built from a snapshot. The log's pointer does not name it yet. */
export class NewStateDirectory implements NewState {
  readonly number: number;
  readonly path: string;
  readonly #dataDirectory: string;
  readonly #deps: NewStateDeps;
  readonly #opening: Promise<LmdbEnvironment>;
  /** The last key of each table. Rows above it are appended, which lets LMDB fill its pages. */
  readonly #lastKeys = new Map<RowTable, Uint8Array>();
  #committed: Promise<unknown>;
  #isRemoved = false;

  /** Nothing of it is on disk before the first rows. Removes anything that is in its place. */
  constructor(dataDirectory: string, number: number, deps: NewStateDeps) {
    this.number = number;
    this.path = join(dataDirectory, stateDirectoryName(number));
    this.#dataDirectory = dataDirectory;
    this.#deps = deps;
    this.#opening = this.#create();
    this.#committed = this.#opening;
    this.#opening.catch((error: unknown) => failStop("state", deps.fatal, error));
  }

  write(rows: readonly StoredRow[], done: () => void, compacted: number): void {
    const operations = rows.map((row) => ({ ...row, isLast: row.value !== undefined && this.#isLast(row) }));
    // References come first, because these rows may hold a newer record of the same key.
    this.#commit((environment) => [...this.#references(environment, rows, compacted), ...operations], done);
  }

  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void {
    const { crypto, identity } = this.#deps;
    const key = groupKey(GROUP_ZERO);
    const mark = makeRecord(crypto, RECORD_TYPE.stateMeta, key, encodeStateMark(manifest));
    const owner = makeRecord(crypto, RECORD_TYPE.identity, IDENTITY_KEY, identity);
    const operations = [
      { table: "meta", key, value: mark },
      { table: "meta", key: IDENTITY_KEY, value: owner },
    ];
    this.#commit(
      () => operations,
      () => {
        this.#syncNames().then(
          () => this.#check(manifest, done),
          (error: unknown) => failStop("state", this.#deps.fatal, error),
        );
      },
    );
  }

  async remove(): Promise<void> {
    this.#isRemoved = true;
    await this.#committed;
    const environment = await this.#opening;
    await environment.close();
    await removeInBackground(this.path);
  }

  /** Gives the environment to the caller, who owns it from now on. */
  async take(): Promise<LmdbEnvironment> {
    await this.#committed;
    return this.#opening;
  }

  async #create(): Promise<LmdbEnvironment> {
    await removeInBackground(this.path);
    mkdirSync(this.path, { mode: 0o700 });
    return createEnvironment(this.path, STATE_TABLES);
  }

  #isLast({ table, key }: StoredRow): boolean {
    const last = this.#lastKeys.get(table);
    if (last !== undefined && compareBytes(key, last) <= 0) return false;
    this.#lastKeys.set(table, key);
    return true;
  }

  /** Replaces the stored records whose large values come again with these rows. */
  *#references(
    environment: LmdbEnvironment,
    rows: readonly StoredRow[],
    compacted: number,
  ): Generator<RowOperation> {
    const { crypto, fatal } = this.#deps;
    const latest = environment.pin("meta", IDENTITY_KEY);
    const references = new ValueReferences(
      crypto,
      (table, key) => environment.get(table, key, latest),
      fatal,
    );
    for (const { table, key, value } of rows) {
      if (table !== "events" || value === undefined || readRevision(key) <= compacted) continue;
      const reference = references.replace(key, value);
      if (reference !== undefined) yield reference;
    }
    environment.unpin(latest);
  }

  #commit(operations: (environment: LmdbEnvironment) => readonly RowOperation[], done: () => void): void {
    const { guard, fatal } = this.#deps;
    guard.begin();
    const committed = this.#opening.then((environment) => environment.commit(operations(environment)));
    this.#committed = committed;
    committed.then(
      () => {
        guard.end();
        if (!this.#isRemoved) done();
      },
      (error: unknown) => failStop("state", fatal, error),
    );
  }

  /** Syncs the names of the files, and of the directory. */
  async #syncNames(): Promise<void> {
    await syncInBackground(this.path);
    await syncInBackground(this.#dataDirectory);
  }

  async #check(manifest: SnapshotManifest, done: (isSound: boolean) => void): Promise<void> {
    const environment = await this.#opening;
    const isSound = Object.entries(rowCounts(manifest)).every(
      ([table, rows]) => environment.rows(table) === rows,
    );
    if (!this.#isRemoved) done(isSound);
  }
}

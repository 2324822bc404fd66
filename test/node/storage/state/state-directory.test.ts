import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { initDataDirectory, openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import type { StoredRow } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { emptyState } from "../../../../src/node/storage/state/initial-state.ts";
import { scratch } from "../../../framework/storage/scratch.ts";
import { bytesOf, crypto, deps, IDENTITY, record } from "../../../framework/storage/storage-fixture.ts";

function row(key: number, value?: string): StoredRow {
  const table = "keys";
  const given = {
    table,
    key: bytesOf(`k${key}`),
    record: value === undefined ? undefined : record(bytesOf(value)),
  } as const;
  return { ...stateOperation(crypto, ROOT_GROUP, given), table };
}

t.test("a new state takes many pages of rows in one commit, and the last row of a key counts", async (t) => {
  const keys = Array.from({ length: 100 }, (_, at) => 100 + at);
  const pages = [
    ...keys.map((key) => [row(key, "old")]),
    [row(199), row(199, "new"), row(150), row(100, "new")],
  ];
  const { mark } = emptyState(IDENTITY.genesis);
  const initialState = {
    mark: { ...mark, machine: { ...mark.machine, keyCount: 99 } },
    async *rows() {
      yield* pages;
    },
  };
  const path = scratch(t);
  const commits = t.capture(LmdbEnvironment.prototype, "commit", LmdbEnvironment.prototype.commit);
  await initDataDirectory(path, IDENTITY, crypto, { initialState });
  t.ok(commits().length < 20);
  const storage = await openDataDirectory(path, deps);
  t.same(
    Array.from(
      storage.state(ROOT_GROUP).range(EMPTY_BYTES, undefined),
      ([key, { value }]) => `${keyText(key)} ${keyText(value)}`,
    ),
    keys.filter((key) => key !== 150).map((key) => `k${key} ${key === 100 || key === 199 ? "new" : "old"}`),
  );
  await storage.close();
});

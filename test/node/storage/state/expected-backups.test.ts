import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { backupsRow } from "../../../../src/core/kv/side-log.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { ExpectedBackups } from "../../../../src/node/storage/state/expected-backups.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";

const crypto = new SystemCrypto();

function rowOf(principalsByName: Record<string, string>) {
  const watched = Object.entries(principalsByName).map(([name, principal]) => ({
    name,
    principal,
    untilMs: 5,
  }));
  return {
    ...stateOperation(crypto, ROOT_GROUP, backupsRow(CLUSTER_LATEST, watched, 5)),
    table: "side",
  } as const;
}

t.test("a restored cluster expects neither a retired backup nor that of a removed member", async (t) => {
  const backups = new ExpectedBackups();
  t.same(backups.rows(crypto, CLUSTER_LATEST), []);
  backups.note(rowOf({ retired: "nightly" }));
  backups.note(rowOf({ vault: "nightly", removed: "kvd-backup-0123abcd" }));
  t.same(backups.rows(crypto, CLUSTER_LATEST), [rowOf({ vault: "" })]);
});

import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { openEtcdFile } from "../../../../src/tools/migration/snapshot/etcd-file.ts";

t.test("a file that etcd writes to while it is read is refused, even at the same size", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-etcd-file-"));
  t.teardown(() => rmSync(dir, { recursive: true }));
  const path = join(dir, "db");
  writeFileSync(path, "old");
  utimesSync(path, 1, 1);
  const file = await openEtcdFile(path);
  t.teardown(() => file.close());
  const check = async () => file.demandUnchanged?.();
  await t.resolves(check());
  writeFileSync(path, "new");
  await t.rejects(check(), { code: "damaged", message: /changed while it was read; stop etcd/ });
});

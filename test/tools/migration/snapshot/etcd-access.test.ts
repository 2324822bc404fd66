import t from "tap";
import { KEYLESS_VERIFIER } from "../../../../src/core/base/verifier.ts";
import { Principals } from "../../../../src/core/kv/access/principals.ts";
import type { Act } from "../../../../src/core/kv/audit/entry.ts";
import { AuditTrail } from "../../../../src/core/kv/audit/trail.ts";
import { withdrawalAct } from "../../../../src/core/kv/audit/withdrawals.ts";
import { accessDigest, etcdAccessOf } from "../../../../src/tools/migration/snapshot/etcd-access.ts";

const USER = {
  role: "none",
  prefix: Buffer.of(),
  verifier: KEYLESS_VERIFIER,
  former: undefined,
  passwordHash: "a",
} as const;
const KEYED = { ...USER, verifier: new Uint8Array(KEYLESS_VERIFIER.length).fill(7) };

/** The findings after these acts, with a trail of two entries. */
function kindsAfter(...acts: Act[]): readonly string[] {
  const trail = new AuditTrail([]);
  trail.setLimit(2);
  for (const act of acts) trail.add({ ...act, who: "", source: "", wallMs: 1 });
  const { findings } = etcdAccessOf(
    [{ table: "principals", id: "app", principal: KEYED }],
    trail.newestFirst(),
  );
  return findings.map(({ kind }) => kind);
}

t.test("a withdrawn key is found, also when the trail has dropped it", async (t) => {
  const revoked = withdrawalAct("revoked", "old");
  const other = (what: Act["what"]): Act => ({ what, detail: "other" });
  const found = ["unchecked", "withdrawn"];
  t.strictSame(kindsAfter(revoked), found);
  t.strictSame(kindsAfter(withdrawalAct("rotated", "app")), found);
  t.strictSame(kindsAfter(revoked, other("key"), other("key")), found);
  t.strictSame(kindsAfter(revoked, other("compact"), other("member")), found);
  t.strictSame(kindsAfter(other("key"), other("compact"), other("compact")), ["unchecked", "advice"]);
});

t.test("the digest notices every change of access, but not the nodes' own backups", async (t) => {
  const after = (change: (table: Principals) => void): string => {
    const table = new Principals([]);
    table.set("app", USER);
    table.setRole("readers", []);
    change(table);
    return accessDigest(etcdAccessOf(table.takeRows(), []));
  };
  const digests = [
    after((table) => table.setRevision(9)),
    after((table) => table.set("kvd-backup-00000000", USER)),
    after((table) => table.set("app", undefined)),
    after((table) => table.set("app", KEYED)),
    after((table) => table.set("app", { ...USER, passwordHash: "b" })),
    after((table) => table.set("app", { ...USER, roles: ["readers"] })),
    after((table) => table.setRole("readers", [{ access: "read", start: Buffer.of(1), end: undefined }])),
    after((table) => table.setAuth(true)),
  ];
  t.equal(new Set(digests).size, digests.length);
  t.equal(
    after((table) => table.set("kvd-backup-00000000", { ...KEYED, role: "backup" })),
    digests[0],
  );
});

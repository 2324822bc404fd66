import t from "tap";
import { backupKeyRevoker } from "../../../src/node/daemon/backup-key.ts";

t.test("a node revokes the backup keys of removed members only, under either name", async (t) => {
  const ofRemoved = ["kvd-backup-02020202", "kvd-backup-aaaaa003"];
  const others = ["kvd-backup-01010101", "kvd-backup-aaaaa004", "kvd-backup-20270101"];
  const stored = new Map([...ofRemoved, ...others].map((id) => [id, { role: "backup" }]));
  let removed: number[] = [];
  const roster = {
    changes: 0,
    membership: { nextNodeId: 5 },
    isRemoved: (id: number) => removed.includes(id),
  };
  const revoked: string[] = [];
  const revoke = backupKeyRevoker({
    memberRecords: {
      roster,
      disks: { incarnationOf: (id: number) => (id < 3 ? Buffer.alloc(16, id) : undefined) },
      identity: { clusterId: Buffer.alloc(16, 0xaa) },
    },
    principals: () => stored,
    execute: async ({ id }: { id: string }) => {
      revoked.push(id);
      stored.delete(id);
      return { kind: "result" };
    },
  } as never);
  await revoke();
  t.strictSame(revoked, []);
  removed = [2, 3];
  roster.changes++;
  await Promise.all([revoke(), revoke()]);
  t.strictSame(revoked, ofRemoved);
});

import t from "tap";
import { databaseSizes } from "../../../src/core/wire/disk-metrics.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";

t.test(
  "dbSize reaches etcd's quota when writes are refused, whatever snapshots and unused pages take",
  async (t) => {
    const sizesAt = (usedBytes: number) => {
      const metrics = new Map([
        ["disk_files_bytes", 2 * usedBytes + 10],
        ["disk_unused_bytes", 10],
        ["disk_used_bytes", usedBytes],
        ["disk_usable_bytes", 100],
      ]);
      return databaseSizes({ measures: { figures: metrics } } as unknown as NodeStatus);
    };
    t.same(sizesAt(50), { dbSize: 110, dbSizeInUse: 100, dbSizeQuota: 160 });
    t.same(sizesAt(101), { dbSize: 212, dbSizeInUse: 202, dbSizeQuota: 212 });
  },
);

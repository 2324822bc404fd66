import t from "tap";
import { BackupHolds, HOLD_MS } from "../../../src/core/kv/backup-holds.ts";

const MINUTE_MS = 60_000;

function heldAbove(holds: BackupHolds, timeMs: number, compacted = 0): number {
  const live = [...holds.live({ compacted, timeMs }).values()];
  return Math.min(...live.flatMap((backup) => backup.holds.map(({ revision }) => revision)));
}

t.test("a backup that begins cycles but never saves one holds only the recent history", async (t) => {
  const holds = new BackupHolds([], 0);
  for (let minute = 1; minute <= 60; minute++)
    holds.onMark({ backup: 1 }, { revision: minute, compacted: 0, timeMs: minute * MINUTE_MS });
  t.equal(heldAbove(holds, 60 * MINUTE_MS), 41);
  t.equal(heldAbove(holds, 60 * MINUTE_MS + HOLD_MS), Number.POSITIVE_INFINITY);
});

t.test("after a restart, an old mark holds until a slow backup has had the time to renew it", async (t) => {
  const marks = [1, 60].map((minute) => ({ revision: minute, timeMs: minute * MINUTE_MS }));
  const holds = new BackupHolds(marks, 1);
  t.same(
    [63, 65].map((minute) => heldAbove(holds, minute * MINUTE_MS, 1)),
    [1, 60],
  );
});

t.test("an override of an old mark leaves the changes after a later mark held", async (t) => {
  const marks = [308, 344].map((revision) => ({ revision, timeMs: 0 }));
  const holds = new BackupHolds(marks, 0);
  t.equal(heldAbove(holds, 0, 320), 320);
  t.equal(heldAbove(holds, 0, 345), Number.POSITIVE_INFINITY);
});

t.test("a flood of backups takes bounded memory, and none of them loses its hold", async (t) => {
  const holds = new BackupHolds([], 0);
  const store = { revision: 5000, compacted: 0, timeMs: 0 };
  for (let backup = 1; backup <= 1000; backup++) holds.onMark({ backup, needsFrom: 2001 - backup }, store);
  t.equal([...holds.live(store).values()].flatMap((backup) => backup.holds).length, 65);
  t.equal(heldAbove(holds, 0), 1000);
});

import t from "tap";
import { BackupTrial } from "./trial.ts";

/** For a longer run: `BACKUP_SEEDS=100 node build/test/tools/backup/trial.test.js`. */
const SEEDS = Number(process.env["BACKUP_SEEDS"] ?? 3);
t.setTimeout(SEEDS * 120_000);

t.test(
  "every point in time that a backup offers restores to what the cluster held then",
  { timeout: SEEDS * 120_000 },
  async (t) => {
    const counts: Record<string, number> = {};
    const count = (event: string): void => {
      counts[event] = (counts[event] ?? 0) + 1;
    };
    for (let seed = 1; seed <= SEEDS && t.passing(); seed++)
      await t.resolves(new BackupTrial(seed, count).run(), `seed ${seed}`);
    t.comment(JSON.stringify(counts));
    t.ok((counts["point in time restored"] ?? 0) > 20 * SEEDS);
  },
);

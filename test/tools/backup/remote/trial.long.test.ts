import t from "tap";
import { RemoteTrial } from "./trial.ts";

/** For a longer run: `BACKUP_SEEDS=100 node build/test/tools/backup/remote/trial.long.test.js`. */
const SEEDS = Number(process.env["BACKUP_SEEDS"] ?? 2);
const timeout = SEEDS * 120_000;
t.setTimeout(timeout);

t.test(
  "the remote restores all that was reported as copied, and no revoked credential",
  { timeout },
  async (t) => {
    const counts: Record<string, number> = {};
    const count = (event: string): void => {
      counts[event] = (counts[event] ?? 0) + 1;
    };
    for (let seed = 1; seed <= SEEDS && t.passing(); seed++)
      await t.resolves(new RemoteTrial(seed, count).run(), `seed ${seed}`);
    t.comment(JSON.stringify(counts));
    t.hasProps(counts, [
      "upload interrupted",
      "pruning interrupted",
      "admin key accepted",
      "admin key refused",
    ]);
  },
);

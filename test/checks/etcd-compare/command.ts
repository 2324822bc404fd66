import { type NewStore, newEtcd, newKvd } from "../../framework/etcd/new-stores.ts";
import {
  CannotRunError,
  type Faults,
  inScratchDirectory,
  runCheck,
  whole,
} from "../../framework/long-check.ts";
import { isInstalled } from "../../framework/processes/processes.ts";
import { Comparison, Difference } from "./comparison.ts";

const USAGE = `npm run check -- etcd-compare [--requests 100000] [--seed 1] [--lanes 4]

Sends the same random requests to etcd and to kvd's etcd API, with compactions, defragmentations, leases and
watches, and compares every reply and every event. Half of them come from users whose rights keep changing.
Half travel as JSON, with 64-bit integers as numbers or as text.
Each lane has its own two servers, and takes the next seed. The same seed gives
the same requests. With TMPDIR=/dev/shm neither server waits for a disk. It needs etcd (Debian: etcd-server).`;

const REPORT_MS = 20_000;

await runCheck(
  { usage: USAGE, options: { requests: whole(100_000), seed: whole(1, 0), lanes: whole(4) } },
  ({ requests, seed, lanes }) => {
    if (!isInstalled("etcd"))
      throw new CannotRunError("skipped: etcd is not installed (Debian: etcd-server)");
    return inScratchDirectory({ name: "etcd-compare" }, async (directory) => {
      const stores: NewStore[] = [];
      const stopAll = () => Promise.all(stores.map((store) => store.stop()));
      for (const signal of ["SIGINT", "SIGTERM"])
        process.on(signal, () => stopAll().then(() => process.exit(1)));
      const kept = (store: NewStore) => {
        stores.push(store);
        return store;
      };
      try {
        const comparisons: Comparison[] = [];
        for (let lane = 0; lane < lanes; lane++) {
          const pair = { etcd: kept(await newEtcd(directory)), kvd: kept(await newKvd(directory)) };
          comparisons.push(new Comparison(pair, seed + lane));
        }
        return await runAll(comparisons, Math.ceil(requests / lanes));
      } finally {
        await stopAll();
      }
    });
  },
);

async function runAll(comparisons: readonly Comparison[], count: number): Promise<Faults> {
  const report = (): void =>
    console.log(
      `${comparisons.reduce((sum, { compared }) => sum + compared, 0)} requests were answered alike`,
    );
  const timer = setInterval(report, REPORT_MS).unref();
  const faults: string[] = [];
  const noteDifference = (error: unknown): void => {
    if (!(error instanceof Difference)) throw error;
    faults.push(error.message);
  };
  const run = async (comparison: Comparison): Promise<void> => {
    await comparison.run(Math.ceil(count / 2));
    await comparison.runWithUsers(Math.floor(count / 2));
  };
  await Promise.all(comparisons.map((comparison) => run(comparison).catch(noteDifference)));
  clearInterval(timer);
  for (const what of [...new Set(comparisons.flatMap(({ tally }) => [...tally.keys()]))].sort()) {
    const times = comparisons.reduce((sum, { tally }) => sum + (tally.get(what) ?? 0), 0);
    console.log(`${String(times).padStart(8)}  ${what}`);
  }
  report();
  return faults;
}

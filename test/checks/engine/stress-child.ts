// Runs seeds of one load, and prints each seed that has passed: LOAD DIRECTORY FIRST LAST.
import { rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CheckedStore } from "./checked-store.ts";
import { LOADS, type LoadName } from "./loads.ts";

const [name, directory = "", first, last] = process.argv.slice(2);
const { pageBytes, run } = LOADS[name as LoadName];
for (let seed = Number(first); seed <= Number(last); seed++) {
  const path = join(directory, `${seed}`);
  const store = new CheckedStore(path, pageBytes);
  await run(store, new SeededRandom(seed));
  await store.close();
  rmSync(path, { recursive: true });
  writeSync(1, `${seed}\n`);
}

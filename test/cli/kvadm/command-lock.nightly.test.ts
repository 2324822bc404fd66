// More commands for the overlap table of command-lock.long.test.ts.
import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { keyProbes } from "./key-probes.ts";
import { succeed, testOverlap } from "./overlap-table.ts";

const cluster = await startCluster(t, { isEncrypted: true });
const { keysAt, keyOfMember, hasNodeFile, isConnected } = await keyProbes(cluster);
const remove = () => succeed(cluster, "member remove n4");
await succeed(cluster, "key create --id app --role read-only --out @/app.key");

testOverlap(t, cluster, isConnected, [
  {
    line: "member replace n3 n4 127.0.0.1:1 --out @/n4.node --if-missing",
    status: 1,
    after: remove,
    isDone: hasNodeFile,
  },
  { line: "key update app --role read-write" },
  { line: "upgrade finish --yes" },
  { line: "compact" },
  {
    line: "member join n4 127.0.0.1:1 --data-dir @/n4 --own-settings --lost-after 1ms --timeout 10s",
    async after() {
      await remove();
      rmSync(join(cluster.dir, "n4"), { recursive: true });
    },
    isDone: async () =>
      present(keysAt("n4").pairs[0], "a key pair").publicKey.toHex() ===
      present(await keyOfMember("n4"), "a member").toHex(),
  },
]);

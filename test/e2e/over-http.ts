// Runs the end-to-end tests of the library and of both programs again, with URLs as their endpoints.
import t from "tap";
import { transport } from "../framework/clusters/test-cluster.ts";

const FILES = [
  "main-path",
  "audit",
  "changes",
  "empty-value",
  "encrypted-backups",
  "failover",
  "killed-leader",
  "leases",
  "lock-command",
  "locks",
  "sharded-clients",
  "sizes",
  "users",
  "watch",
];

transport.isRelayed = true;
t.teardown(() => {
  transport.isRelayed = false;
});
for (const name of FILES)
  await t.test(name, async (test) => {
    Object.assign(globalThis, { testOfFile: test });
    // This process may have run the file over UDP already.
    await import(`./${name}.test.js?relayed`);
  });

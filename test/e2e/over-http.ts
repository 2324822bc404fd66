// The end-to-end tests of the library and of both programs that also run with URLs as their endpoints.
import type { Test } from "tap";
import { transport } from "../framework/clusters/test-cluster.ts";

/** The slow ones run only at night. */
const FILES = {
  merge: ["main-path", "audit", "changes", "empty-value", "failover", "lock-command", "watch"],
  nightly: ["encrypted-backups", "killed-leader", "leases", "locks", "sharded-clients", "sizes", "users"],
};

export async function runOverHttp(t: Test, when: keyof typeof FILES): Promise<void> {
  transport.isRelayed = true;
  t.teardown(() => {
    transport.isRelayed = false;
  });
  for (const name of FILES[when])
    await t.test(name, async (test) => {
      Object.assign(globalThis, { testOfFile: test });
      // This process may have run the file over UDP already.
      await import(`./${name}.test.js?relayed`);
    });
}

import t from "tap";
import { tellRevisionAt } from "../../../../src/cli/kvcli/past/points.ts";
import type { Run } from "../../../../src/cli/shared/program/command.ts";
import type { Client } from "../../../../src/client/client.ts";
import { failure, KvdError } from "../../../../src/core/base/errors.ts";

t.test("a read that needs no leader goes on without the note about its time's revision", async (t) => {
  const run = { args: { flag: () => false } } as unknown as Run;
  const refusal = new KvdError(failure("no_leader", "not_applied", "no leader"));
  const client = { revisions: () => Promise.reject(refusal) } as unknown as Client;
  const at = new Date(0);
  const stale = { at, consistency: "stale" } as const;
  await t.resolves(tellRevisionAt(run, client, stale));
  await t.rejects(tellRevisionAt(run, client, { at }), refusal);
});

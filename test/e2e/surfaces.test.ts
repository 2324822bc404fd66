import t, { type Test } from "tap";
import type { Client } from "../../src/client/client.ts";
import { type SharedCluster, withSharedCluster } from "../framework/clusters/shared-cluster.ts";
import type { Surface, Table } from "./surfaces/ask.ts";
import { BASIC } from "./surfaces/basic-table.ts";
import { commandSurface } from "./surfaces/commands.ts";
import { FORGOTTEN, FREE, FULL, HELD } from "./surfaces/full-tables.ts";
import { httpSurface } from "./surfaces/http.ts";
import { librarySurface } from "./surfaces/library.ts";

const OPTIONS = { timeout: 300_000 };

function surfacesOf(cluster: SharedCluster, client: Client): readonly Surface[] {
  return [librarySurface(client), commandSurface(cluster.endpoints()), httpSurface(cluster.urls(), "/v1")];
}

/** The surfaces run side by side, each under a prefix of its own. */
async function check(t: Test, surfaces: readonly Surface[], table: Table): Promise<void> {
  await Promise.all(
    surfaces.map(async (surface) => {
      for (const [index, [ask, told]] of table.entries())
        t.strictSame(await surface.ask(ask), told, `${surface.name}: step ${index}, ${ask.kind}`);
    }),
  );
}

t.test("the library, kvcli, /v1 and /kv agree on the basic operations, at any node", OPTIONS, async (t) => {
  await withSharedCluster((cluster, client) => check(t, surfacesOf(cluster, client), BASIC));
  await withSharedCluster((cluster) => check(t, [httpSurface(cluster.urls(), "/kv")], BASIC));
});

t.test("the library, kvcli and /v1 agree on transactions, leases, locks and the past", OPTIONS, async (t) => {
  await withSharedCluster(async (cluster, client) => {
    const surfaces = surfacesOf(cluster, client);
    await check(t, surfaces, FULL);
    const locks = await Promise.all(
      ["library/job", "commands/job", "http/job"].map((name) => client.lock(name, { value: "somebody" })),
    );
    await check(t, surfaces, HELD);
    for (const lock of locks) await lock.release();
    await check(t, surfaces, FREE);
    const { revision } = await client.put("mark", "");
    await client.compact(revision);
    await check(t, surfaces, FORGOTTEN);
  });
});

import t from "tap";
import { contenderKey, lockName } from "../../../src/client/locks/contenders.ts";
import { lockRequests } from "../../../src/client/locks/lock-requests.ts";
import { FIRST_ADMIN } from "../../../src/lab/world/encrypted-transport.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SlowCluster } from "../../framework/simulation/slow-cluster.ts";

// The leases in order of arrival. Pages are in the order of their IDs.
const [HOLDER, QUITTER, NEXT] = [30, 10, 20];
const NAME = lockName("job");

t.test("a queue names its true holder although contenders leave between its pages", async (t) => {
  const cluster = new SlowCluster({ seed: 1, crypto: new SystemCrypto(), settle: settledPromises }, {});
  const client = cluster.client(FIRST_ADMIN, cluster.members);
  let releasedAt = 0;
  async function* pages(options: object) {
    for await (const page of client.pages({ ...options, limit: 1 })) {
      yield page;
      if (releasedAt > 0) continue;
      await client.revokeLease(QUITTER);
      releasedAt = (await client.revokeLease(HOLDER)).revision;
    }
  }
  const story = async () => {
    for (const leaseId of [HOLDER, QUITTER, NEXT]) {
      await client.grantLease({ leaseId, ttlMs: 60_000 });
      await client.put(contenderKey(NAME, leaseId), "", { leaseId });
    }
    const requests = lockRequests({ pages, get: client.get.bind(client) } as never, {} as never, {} as never);
    t.match(await requests.contenders(NAME, {}), { found: [{ leaseId: NEXT }], heldAt: releasedAt });
  };
  await cluster.play(story());
});

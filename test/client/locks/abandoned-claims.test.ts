import t, { type Test } from "tap";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";

const cluster = new KeyedCluster({}, { isPlain: true });
const client = cluster.admin;
const ended = cluster.ended.bind(cluster);
t.teardown(() => client.close());
const grant = async () => (await ended(client.grantLease({ ttlMs: 3_600_000 }))).leaseId;
const [mine, rival] = [await grant(), await grant()];
const WAITING = { waitMs: 50_000 };
let names = 0;

/** Starts a claim of another client, which stalls before its request number `step` until `resume` is called. */
async function stalledClaim(t: Test, name: string, waitMs: number, step: number) {
  const other = cluster.client({});
  let [requests, proceed] = [0, (): void => undefined];
  const resumed = new Promise<void>((resolve) => {
    proceed = resolve;
  });
  for (const method of ["put", "get", "txn", "delete"] as const) {
    const original = other[method];
    t.capture(other, method, async (...args: unknown[]) => {
      if (requests++ === step) await resumed;
      return Reflect.apply(original, other, args);
    });
  }
  const giveUp = new AbortController();
  const claim = other.claimLock(name, mine, { value: "old", waitMs, signal: giveUp.signal }).catch(String);
  await cluster.runFor(50);
  const resume = async () => {
    proceed();
    const result = await ended(claim);
    other.close();
    return result;
  };
  return { abandon: () => giveUp.abort(), resume };
}

const holderOf = async (name: string) => (await ended(client.lockHolder(name))).holder;
const release = async (name: string) => ended(client.delete((await holderOf(name))!.key));

for (const waitMs of [0, 300])
  for (const step of [0, 1, 2, 3]) {
    const stalled = `a claim with a wait of ${waitMs} ms that is abandoned before request ${step}`;

    t.test(`${stalled} leaves the retry's lock and value alone`, async (t) => {
      for (const history of ["first", "repeated", "reacquired"]) {
        const name = `job${names++}`;
        if (history === "repeated") await ended(client.claimLock(name, mine));
        const { abandon, resume } = await stalledClaim(t, name, waitMs, step);
        abandon();
        if (history === "reacquired") {
          await ended(client.claimLock(name, mine));
          await release(name);
        }
        const claim = await ended(client.claimLock(name, mine, { value: "new" }));
        await resume();
        t.match(
          await holderOf(name),
          { token: claim?.token, value: new TextEncoder().encode("new") },
          history,
        );
      }
    });

    t.test(`${stalled} leaves the retry in the queue`, async (t) => {
      const name = `job${names++}`;
      await ended(client.claimLock(name, rival));
      const { abandon, resume } = await stalledClaim(t, name, waitMs, step);
      abandon();
      const retry = client.claimLock(name, mine, WAITING);
      await cluster.runFor(50);
      await resume();
      await release(name);
      t.match(await ended(retry), { leaseId: mine });
    });

    t.test(`${stalled} leaves nothing behind without a retry`, async (t) => {
      const name = `job${names++}`;
      await ended(client.claimLock(name, rival));
      const { abandon, resume } = await stalledClaim(t, name, waitMs, step);
      abandon();
      await resume();
      t.equal((await ended(client.lockHolder(name))).waiters, 0);
    });
  }

t.test(
  "a claim that is abandoned while it rewrites the holder's key does not release the lock",
  async (t) => {
    await ended(client.claimLock("late", mine));
    const { abandon, resume } = await stalledClaim(t, "late", 300, 2);
    abandon();
    await resume();
    t.match(await holderOf("late"), { leaseId: mine });
  },
);

t.test("a repeated claim whose wait ends as the lock passes to its lease reports the lock", async (t) => {
  await ended(client.claimLock("passing", rival));
  const first = client.claimLock("passing", mine, WAITING);
  const { resume } = await stalledClaim(t, "passing", 10, 3);
  await release("passing");
  const { token } = (await ended(first))!;
  t.match(await resume(), { token });
  t.match(await holderOf("passing"), { token });
});

t.test("a repeated claim whose wait ends leaves the queue", async (t) => {
  await ended(client.claimLock("taken", rival));
  const { abandon, resume } = await stalledClaim(t, "taken", 50_000, 1);
  abandon();
  t.equal(await ended(client.claimLock("taken", mine, { waitMs: 100 })), undefined);
  t.equal((await ended(client.lockHolder("taken"))).waiters, 0);
  await resume();
});

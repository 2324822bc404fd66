import t from "tap";
import type { Context } from "../../../../src/gateway/http-api/http/route.ts";
import { release, takeOver } from "../../../../src/gateway/http-api/v1/lock-claim.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

const cluster = new KeyedCluster({}, { isPlain: true });
const client = cluster.admin;
const ended = cluster.ended.bind(cluster);
t.teardown(() => client.close());
const { leaseId } = await ended(client.grantLease({ ttlMs: 3_600_000 }));
const acquire = async (name: string) => (await ended(client.claimLock(name, leaseId, { value: "me" })))!;
const contextOf = (signal = new AbortController().signal) =>
  ({ client, timing: { signal }, change: {} }) as Context;

t.test("an abandoned release does not end a later acquisition with the same lease", async (t) => {
  for (const isRetried of [true, false]) {
    const name = `job-${isRetried}`;
    const { key } = await acquire(name);
    const gone = new AbortController();
    let resume = (): void => undefined;
    const stalling = t.capture(client, "delete", async (...args: Parameters<typeof client.delete>) => {
      stalling.restore();
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
      return client.delete(...args);
    });
    const abandoned = release(contextOf(gone.signal), key).catch(String);
    await cluster.runFor(50);
    gone.abort();
    if (isRetried) t.match(await ended(release(contextOf(), key)), { deleted: true });
    const { token } = await acquire(name);
    resume();
    await ended(abandoned);
    t.match(await ended(client.lockHolder(name)), { holder: { token } });
  }
});

t.test("of two releases one succeeds, also while the key is rewritten", async (t) => {
  const { key, token } = await acquire("twice");
  const releases = [release(contextOf(), key), release(contextOf(), key)];
  await ended(Promise.all([...releases, takeOver(contextOf(), key, token)]));
  t.equal((await Promise.all(releases)).filter((reply) => reply?.deleted).length, 1);
  t.equal(await ended(takeOver(contextOf(), key, token)), false);
  t.equal((await ended(client.lockHolder("twice"))).holder, undefined);
});

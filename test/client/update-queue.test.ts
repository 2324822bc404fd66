import t from "tap";
import { Client } from "../../src/client/client.ts";
import { virtualCluster } from "../framework/simulation/virtual-cluster.ts";

const { client, cluster, ended, node } = virtualCluster(1);
const host = cluster.newHost("application");
host.start(() => undefined);
const increment = (count = 0): number => count + 1;
const times = <Item>(length: number, make: () => Item): Item[] => Array.from({ length }, make);

t.test("a burst through a client's views retries each conflicting update once", async (t) => {
  const counted = t.captureFn(increment);
  const view = () => client.limitedTo({ id: "app", role: "admin", prefix: new Uint8Array() });
  await ended(Promise.all(times(100, () => view().updateJson("burst", counted))));
  t.equal(counted.calls.length, 199);
  t.equal(await ended(client.getJson("burst")), 100);
});

for (const [callbackMs, gapMs] of [
  [20, 5],
  [500, 0],
] as const)
  t.test(`callbacks of ${callbackMs} ms, begun ${gapMs} ms apart, take few attempts`, async (t) => {
    const key = `slow/${callbackMs}`;
    const slow = t.captureFn((count?: number) => host.sleep(callbackMs).then(() => increment(count)));
    const updates = Array.from({ length: 40 }, (_, index) =>
      host.sleep(index * gapMs).then(() => client.updateJson(key, slow)),
    );
    t.equal(Math.max(...(await ended(Promise.all(updates)))), 40);
    t.ok(slow.calls.length <= 120, `${slow.calls.length} attempts`);
  });

t.test("a failing or hanging callback does not block the queue", async (t) => {
  void client.updateJson("blocked", () => new Promise(() => undefined));
  const failed = t.rejects(
    client.updateJson("blocked", () => JSON.parse("{")),
    SyntaxError,
  );
  t.equal(await ended(client.updateJson("blocked", increment)), 1);
  await failed;
});

for (const [stock, callbackMs, timeoutMs] of [
  [0, 50, 2000],
  [1, 50, 2000],
  [5, 50, 2000],
  [1, 1000, 4000],
  [3, 500, 3500],
] as const)
  t.test(`updates of ${callbackMs} ms that decline after ${stock} writes run concurrently`, async (t) => {
    const buy = async (left: number = stock) => {
      await host.sleep(callbackMs);
      if (left === 0) throw new Error("sold out");
      return left - 1;
    };
    const updates = times(200, () =>
      client.updateJson(`stock/${stock}/${callbackMs}`, buy, { timeoutMs }).catch(String),
    );
    const ends = await ended(Promise.all(updates));
    t.equal(ends.filter((end) => end === "Error: sold out").length, 200 - stock);
  });

t.test("an update that declines does not wait for queued writers", async (t) => {
  const writers = times(20, () => client.updateJson("writers", () => host.sleep(50).then(() => 1)));
  await ended(Promise.race(writers));
  await t.rejects(
    ended(client.updateJson("writers", () => JSON.parse("{"), { timeoutMs: 200 })),
    SyntaxError,
  );
  await ended(Promise.all(writers));
});

t.test("a mix of writing and declining updates stays linear", async (t) => {
  const add = t.captureFn((id: number, ids: number[] = []) => {
    if (ids.includes(id)) throw new Error("duplicate");
    return [...ids, id];
  });
  const updates = Array.from({ length: 200 }, (_, index) =>
    client.updateJson<number[]>("set", (ids) => add(index >> 1, ids)),
  );
  await ended(Promise.allSettled(updates));
  t.equal((await ended(client.getJson<number[]>("set")))?.length, 100);
  t.ok(add.calls.length <= 5 * 200, `${add.calls.length} attempts`);
});

t.test("a mix of slow writing and declining updates stays linear", async (t) => {
  const add = t.captureFn(async (id: number, ids: number[] = []) => {
    await host.sleep(110);
    if (ids.includes(id)) throw new Error("duplicate");
    return [...ids, id];
  });
  const updates = Array.from({ length: 100 }, (_, index) =>
    client.updateJson<number[]>("slow set", (ids) => add(index >> 1, ids)),
  );
  await ended(Promise.allSettled(updates));
  t.equal((await ended(client.getJson<number[]>("slow set")))?.length, 50);
  t.ok(add.calls.length <= 6 * 100, `${add.calls.length} attempts`);
});

t.test("a retry can await an update of its own key", async (t) => {
  const outer = client.updateJson<number>("retried", async (count = 0) => {
    if (count < 2) await client.updateJson("retried", increment);
    return count + 1;
  });
  t.equal(await ended(outer), 3);
});

t.test("a queued update can time out or be aborted, and never writes", async (t) => {
  const slow = times(2, () => client.updateJson("queued", () => host.sleep(500).then(() => 1)));
  await ended(Promise.race(slow));
  const first = Promise.all(slow);
  const abort = new AbortController();
  const counted = t.captureFn(async (count?: number) => {
    // Only an update that conflicts is queued.
    if (!abort.signal.aborted) await client.put("queued", "1");
    return increment(count);
  });
  const failures = [{ timeoutMs: 200 }, { signal: abort.signal }, { signal: AbortSignal.abort() }].map(
    (options) =>
      t.rejects(client.updateJson("queued", counted, options), {
        name: "KvdError",
        failure: { code: "timeout", outcome: "not_applied" },
      }),
  );
  const last = client.updateJson("queued", counted);
  await ended(host.sleep(100));
  abort.abort();
  t.equal(await ended(Promise.race([first, Promise.all(failures).then(() => "failed")])), "failed");
  t.equal(await ended(last), 2);
  t.equal(counted.calls.length, 4, "three first attempts and one retry");
  await ended(first);
});

t.test("an update without a conflict does not wait for a slow retry", async (t) => {
  const slow = times(2, () =>
    client.updateJson<number>("overtaken", (count) => host.sleep(3000).then(() => increment(count))),
  );
  await ended(Promise.race(slow).then(() => host.sleep(100)));
  t.equal(await ended(client.updateJson("overtaken", increment, { timeoutMs: 1500 })), 2);
  t.equal(Math.max(...(await ended(Promise.all(slow)))), 3);
});

for (const [count, options] of [
  [1, { timeoutMs: 90 }],
  [3, {}],
] as const)
  t.test(`a callback can await ${count} updates of its own key`, async (t) => {
    const key = `nested/${count}`;
    const outer = client.updateJson<number>(key, async (current) => {
      await host.sleep(1);
      if (current === undefined)
        await Promise.all(times(count, () => client.updateJson(key, increment, options)));
      return increment(current);
    });
    t.equal(await ended(outer), count + 1);
  });

type Callback = (count: number | undefined) => number | Promise<number>;
const taking =
  (ms: number): Callback =>
  (count) =>
    host.sleep(ms).then(() => increment(count));
const declining: Callback = () => JSON.parse("{");
const hanging: Callback = () => new Promise(() => undefined);
const nesting: Callback = (count) => client.updateJson("inner", increment).then(() => increment(count));

/**
 * Runs one worker for each callback, which updates the key in a loop until every writer has stored `rounds` updates.
 * Returns the most writes that were stored during one successful update.
 */
async function mostOvertaken(key: string, callbacks: readonly Callback[], clients = [client], rounds = 4) {
  const isWriter = (callback: Callback) => callback !== declining && callback !== hanging;
  const left = callbacks.map((callback): number => (isWriter(callback) ? rounds : 0));
  let [stored, most] = [0, 0];
  const work = async (callback: Callback, index: number) => {
    const own = clients[index % clients.length]!;
    while (left.some((count) => count > 0) && stored < 1000) {
      const before = stored;
      if (isWriter(callback)) {
        await own.updateJson(key, callback, { timeoutMs: 20_000 });
        most = Math.max(most, stored++ - before);
        left[index]!--;
      } else await own.updateJson(key, callback, { timeoutMs: 30 }).catch(() => host.sleep(20));
    }
  };
  await ended(Promise.all(callbacks.map(work)));
  return { most, lost: stored - Number(await ended(client.getJson(key))) };
}

// Where speeds differ, a slow callback is overtaken for as long as its first two runs last.
for (const [mix, callbacks, overtakenMax] of [
  ["immediate callbacks", times(8, () => increment), 8],
  ["fast callbacks", times(8, () => taking(5)), 8],
  ["slow callbacks", times(8, () => taking(400)), 8],
  ["nested updates", [increment, nesting, nesting, nesting], 8],
  [
    "callbacks of different speeds",
    [increment, increment, taking(5), taking(60), taking(150), taking(700)],
    200,
  ],
  ["writing, declining and hanging callbacks", [increment, increment, taking(150), declining, hanging], 200],
] as const)
  t.test(`workers with ${mix} take turns`, async (t) => {
    const { most, lost } = await mostOvertaken(mix, callbacks);
    t.equal(lost, 0);
    t.ok(most <= overtakenMax, `${most} writes during one update`);
  });

t.test("the workers of several clients all make progress, and lose no update", async (t) => {
  const other = new Client({ endpoints: [node(1).address] }, cluster.seams(host));
  t.teardown(() => other.close());
  const { most, lost } = await mostOvertaken(
    "shared",
    times(6, () => increment),
    [client, other],
  );
  t.equal(lost, 0);
  t.ok(most <= 200, `${most} writes during one update`);
});

t.test("in an outage, queued updates fail together", async (t) => {
  let failures = 0;
  const slow = () => host.sleep(500).then(() => 1);
  await ended(Promise.race(times(101, () => client.updateJson("outage", slow).catch(() => failures++))));
  node(1).keepDown();
  await cluster.runFor(30_000, () => failures === 100);
  t.equal(failures, 100);
});

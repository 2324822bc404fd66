import t from "tap";
import { virtualCluster } from "../framework/simulation/virtual-cluster.ts";

const { client, cluster, ended, node } = virtualCluster(1);
const host = cluster.newHost("application");
host.start(() => undefined);
const increment = (count = 0): number => count + 1;
const times = <Item>(length: number, make: () => Item): Item[] => Array.from({ length }, make);

t.test("a burst through a client's views takes one attempt for each update", async (t) => {
  const counted = t.captureFn(increment);
  const view = () => client.limitedTo({ id: "app", role: "admin", prefix: new Uint8Array() });
  await ended(Promise.all(times(100, () => view().updateJson("burst", counted))));
  t.equal(counted.calls.length, 100);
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

t.test("a queued update can time out or be aborted, and never runs", async (t) => {
  const first = client.updateJson("queued", () => host.sleep(80).then(() => 1));
  const abort = new AbortController();
  const counted = t.captureFn(increment);
  const failures = [{ timeoutMs: 10 }, { signal: abort.signal }, { signal: AbortSignal.abort() }].map(
    (options) =>
      t.rejects(client.updateJson("queued", counted, options), {
        name: "KvdError",
        failure: { code: "timeout", outcome: "not_applied" },
      }),
  );
  const last = client.updateJson("queued", counted);
  abort.abort();
  t.equal(await ended(Promise.race([first, Promise.all(failures).then(() => "failed")])), "failed");
  t.equal(await ended(last), 2);
  t.equal(counted.calls.length, 1);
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

t.test("in an outage, queued updates fail together", async (t) => {
  node(1).keepDown();
  let failures = 0;
  times(100, () => client.updateJson("outage", increment).catch(() => failures++));
  await cluster.runFor(30_000, () => failures === 100);
  t.equal(failures, 100);
});

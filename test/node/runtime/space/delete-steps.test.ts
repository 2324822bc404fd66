import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { KEY_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { bytesOfStep } from "../../../../src/node/runtime/space/delete-steps.ts";
import { PAGE_FACTOR, RESERVE_BYTES } from "../../../../src/node/runtime/space/room.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { clearPrefix, put, setUp } from "../../../framework/storage/disk-machine.ts";

const KEYS = 1000;
const STEP_KEYS = 50;

t.test("a range delete on a nearly full disk waits for space, and all else continues", async (t) => {
  for (const members of [1, 3]) {
    const { cluster, client, ended, leader } = virtualCluster(members);
    const keyCount = () => leader().groups[0]?.state.machine.keyCount ?? 0;
    const alarms = () => leader().status()?.alarms.join("\n");
    const fill = (leftBytes: number): Promise<unknown> => {
      for (const { storage } of cluster.members) storage.fill(leftBytes);
      return cluster.runFor(2000);
    };
    const keys = Array.from({ length: KEYS }, (_, index) => `a/${index}`.padEnd(500, "-"));
    await ended(client.putAll(keys.map((key) => [key, "old"] as const)));
    await ended(client.put("session", "", { ttlMs: 15_000 }));
    await cluster.runFor(6000);
    await fill(0.3 * RESERVE_BYTES);

    await ended(client.deleteRange({ prefix: "a/", stepKeys: STEP_KEYS, timeoutMs: 1000 }));
    const before = leader().status()?.chosen ?? 0;
    await cluster.runFor(10_000);
    t.equal(keyCount(), KEYS - STEP_KEYS, "only the first step was taken, and the session has expired");
    t.ok((leader().status()?.chosen ?? 0) - before < 5, "the log does not grow meanwhile");
    t.match(alarms(), /no room to finish a range delete/);
    t.equal(await ended(client.getText("b")), undefined);

    await fill(2 ** 40);
    t.equal(keyCount(), 0);
    t.notMatch(alarms(), /range delete/);
  }
});

t.test("a range delete takes shorter steps only if its first would not fit", async (t) => {
  for (const [freeBytes, keyBytes, isWhole] of [
    [RESERVE_BYTES / 3 + 2 ** 21, 1900, false],
    [2 ** 40, 1900, true],
    [0.3 * RESERVE_BYTES, 10, true],
  ] as const) {
    const { cluster, client, ended, leader } = virtualCluster(1);
    // The first key is no measure of the others.
    const keys = Array.from({ length: 2 * KEYS }, (_, index) => `a/${index}`.padEnd(index && keyBytes, "-"));
    await ended(client.putAll(keys.map((key) => [key, "old"] as const)));
    await cluster.runFor(6000);
    leader().storage.fill(freeBytes);
    await cluster.runFor(2000);
    const identity = { client: new Uint8Array(16).fill(7), sequence: 1, repeatableMs: 60_000 };
    const remove = () => ended(client.deleteRange({ prefix: "a/", identity, timeoutMs: 1000 }));
    const { revision } = await remove();
    leader().storage.fill(2 ** 40);
    await cluster.runFor(2000);
    t.match(await remove(), { count: keys.length, revision }, "a retry gets the first result");
    t.equal((await ended(client.get("b"))).revision === revision, isWhole);
    t.equal(leader().groups[0]?.state.machine.keyCount, 0);
  }
});

t.test("the estimate for a step covers what deleting the longest keys takes on a real disk", async (t) => {
  const { storage, state, write } = await setUp(t, undefined, CLUSTER_LATEST);
  const key = (index: number) => text(`k${(index * 7919) % KEYS}`.padEnd(KEY_BYTES_MAX, "-"));
  const puts = Array.from({ length: KEYS }, (_, index) => ({ ...put(index, 1), key: key(index) }));
  for (let at = 0; at < KEYS; at += 250) await write(...puts.slice(at, at + 250));
  await write(clearPrefix("k", KEYS / 2));
  const fileBytes = () => state.bytes() + (state.space?.spareBytes ?? 0);
  const before = fileBytes();
  await write();
  t.same([...state.heads(text("k"), undefined)], []);
  t.ok(fileBytes() - before < 2 * PAGE_FACTOR * bytesOfStep(KEYS / 2, (KEYS / 2) * KEY_BYTES_MAX));
  await storage.close();
});

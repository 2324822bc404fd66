import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SlowCluster } from "../../framework/simulation/slow-cluster.ts";

// Found by seed 9239011.
t.test("a node that is cut off from the others delays a watch only once", async (t) => {
  const cluster = new SlowCluster(
    { seed: 1, crypto: new SystemCrypto(), settle: settledPromises },
    { onStep() {} },
  );
  const { members, host } = cluster;
  const story = async (): Promise<void> => {
    const leader = () =>
      present(
        members.find(({ isServing }) => isServing),
        "a node leads",
      );
    await host.sleep(2000);
    const root = cluster.rootOf(leader());
    const [writer, reader] = [cluster.client(root, [leader()]), cluster.client(root, members)];
    await Promise.all(members.map(({ address }) => reader.status(address)));
    const events = reader.watch({ prefix: "k", from: 1 })[Symbol.asyncIterator]();
    cluster.cutOff(
      present(
        members.find(({ isServing }) => !isServing),
        "a node follows",
      ),
    );
    await host.sleep(2000);
    let delayed = 0;
    for (let round = 0; round < 12; round++) {
      await writer.put("k", "");
      const startMs = host.nowMs();
      await events.next();
      if (host.nowMs() - startMs > 1000) delayed++;
    }
    t.equal(delayed, 1);
  };
  await cluster.play(story());
});

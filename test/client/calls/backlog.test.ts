import t from "tap";
import { SLOT_KEYS_MAX } from "../../../src/base/limits.ts";
import { virtualCluster } from "../../node/virtual-cluster.ts";

const newRequester = () => ({ sender: "web", connection: "only", isOver: false });

t.test("a caller's second request does not wait behind the first requests of later callers", async (t) => {
  const { client, ended } = virtualCluster(1);
  await ended(client.put("k", "v"));
  const callers = 300;
  let begun = 0;
  const readTwice = async (): Promise<number> => {
    const options = { prefix: "k", requester: newRequester() };
    await client.count(options);
    begun++;
    await client.count(options);
    return begun;
  };
  const [begunAtFirstEnd = callers] = await ended(Promise.all(Array.from({ length: callers }, readTwice)));
  t.ok(begunAtFirstEnd < callers / 2, `${begunAtFirstEnd} callers had begun`);
});

t.test("a busy client finishes the delete of a range after its caller has gone", async (t) => {
  const { client, ended } = virtualCluster(1);
  const keys = SLOT_KEYS_MAX + 500;
  for (let first = 0; first < keys; first += 500) {
    const puts = Array.from({ length: 500 }, (_, index) => ({ put: `k${first + index}`, value: "" }));
    await ended(client.txn({ do: puts }));
  }
  const requester = newRequester();
  const deleting = client.deleteRange({ prefix: "k", requester });
  requester.isOver = true;
  const others = Array.from({ length: 100 }, () => client.deleteRange({ prefix: "other" }));
  const [{ count }] = await ended(Promise.all([deleting, ...others]));
  t.equal(count, keys);
});

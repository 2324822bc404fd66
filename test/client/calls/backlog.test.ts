import t from "tap";
import { SLOT_KEYS_MAX } from "../../../src/core/base/limits.ts";
import { virtualCluster } from "../../node/runtime/virtual-cluster.ts";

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

t.test("long calls of many connections end one after the other, not all at the end", async (t) => {
  const { client, ended } = virtualCluster(1);
  await ended(client.put("k", "v"));
  const [callers, pages] = [200, 5];
  let answers = 0;
  const list = async (_: unknown, connection: number): Promise<number> => {
    const options = { prefix: "k", requester: { ...newRequester(), connection } };
    for (let page = 0; page < pages; page++, answers++) await client.count(options);
    return answers;
  };
  const answersAtEnds = await ended(Promise.all(Array.from({ length: callers }, list)));
  const early = answersAtEnds.filter((count) => count <= (callers * pages) / 2).length;
  t.ok(early > callers / 4, `${early} calls had ended at half time`);
});

t.test(
  "the pages of watchers that are behind wait in line, so another sender's call overtakes them",
  async (t) => {
    const { client, ended } = virtualCluster(1);
    const { revision } = await ended(client.put("k", "v"));
    const watchers = 200;
    let pages = 0;
    const read = () => client.changes({ from: revision, requester: newRequester() }).then(() => pages++);
    const reading = Array.from({ length: watchers }, read);
    const requester = { ...newRequester(), sender: "other" };
    const pagesBefore = client.changes({ from: revision, requester }).then(() => pages);
    await ended(Promise.all(reading));
    t.ok((await pagesBefore) < watchers / 4, `${await pagesBefore} pages came first`);
  },
);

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

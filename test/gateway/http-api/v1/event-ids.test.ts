import t from "tap";
import { text } from "../../../../src/client/text.ts";
import type { Input } from "../../../../src/gateway/http-api/http/route.ts";
import { eventsWithIds, startOf } from "../../../../src/gateway/http-api/v1/event-ids.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const query = { integer: () => undefined, text: () => undefined };

t.test("a sharded stream that keeps reconnecting gets through a large revision", async (t) => {
  const { cluster, client, ended } = virtualCluster(3);
  await ended(client.shards.spread("s/", 2));
  await awaitMoves(cluster);
  const keys = Array.from({ length: 900 }, (_, at) => `s/{a}/${1000 + at}`);
  await ended(client.putAll(keys.map((key) => [key, ""])));
  const before = client.watch({ prefix: "s/" });
  await ended(before.started);
  let id = before.cursor ?? "";
  before.close();
  await ended(client.deleteRange({ prefix: "s/{a}/" }));
  const seen: string[] = [];
  const connect = async (count: number): Promise<void> => {
    const start = startOf({ query, headers: { "last-event-id": id } } as unknown as Input);
    const watch = client.watch({ prefix: "s/", cursor: id, progress: true });
    for await (const next of eventsWithIds(watch, start)) {
      id = next.id();
      if (next.event.kind !== "progress") seen.push(text(next.event.key));
      if (seen.length >= count) return;
    }
  };
  for (const count of [150, 151, 151, 600, 900]) await ended(connect(count));
  t.same(seen, keys);
  t.notMatch(id, "~", "an id between revisions is a cursor that every release accepts");
});

import t from "tap";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { ownerOf } from "../../../../src/core/kv/shards/map.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { OWN_LINK } from "../../../../src/node/runtime/access/link-rights.ts";
import { WriteRoom } from "../../../../src/node/runtime/space/write-room.ts";
import { OwnRequests } from "../../../../src/node/runtime/writes/encoded-command.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const MIB = 2 ** 20;
const RESERVE = MIB;
const FREE = 6 * MIB;
const VALUE = new Uint8Array(100_000);

for (const [name, groups, leaderBytes] of [
  ["the leaders of several groups", 3, FREE],
  ["a leader with a larger disk", 0, 100 * FREE],
] as const)
  t.test(`${name} cannot fill a quorum so far that deletes fail`, async (t) => {
    const { cluster, client, ended, leader } = virtualCluster(3, 1, undefined, { reserveBytes: RESERVE });
    await ended(client.put("first", ""));
    if (groups > 0) await ended(client.shards.spread("a/", groups).then(() => client.shards.settled()));
    await cluster.runFor(6000);
    const { map } = await ended(client.shards.view());
    for (const member of cluster.members) member.storage.fill(member === leader() ? leaderBytes : FREE);
    await cluster.runFor(2000);

    // No client is fast enough to reach all leaders before they hear of each other's writes.
    const leading = cluster.members.flatMap(({ groups }) => groups.filter(({ isLeading }) => isLeading));
    const requests = new OwnRequests(new SeededRandom(1));
    for (let count = 0; count < 60; count++) {
      const key = textBytes(`a/${count}`);
      const group = leading.find(({ id }) => id === ownerOf(map, key));
      group?.writes.admit(
        { link: OWN_LINK, id: 0 },
        requests.make({ kind: "put", key, value: VALUE, previous: false }, group.time.timeMs),
      );
    }
    const exhausted = () => cluster.members.find(({ groups }) => groups[0]?.disk.fitness === "exhausted");
    await cluster.runFor(2000, () => exhausted() !== undefined);
    t.equal(exhausted()?.name, undefined, "no member drops an entry");

    const write = async (writer: number): Promise<unknown> => {
      for (let count = 0; ; count++) await client.put(`a/${writer}/${count}`, VALUE, { timeoutMs: 20_000 });
    };
    for (const failure of await ended(Promise.all([1, 2, 3].map((writer) => failureOf(write(writer))))))
      t.equal(failure?.code, "no_space");
    t.ok((await ended(client.deleteRange({ prefix: "a/" }))).count >= 15, "the space was used");
  });

t.test("without a quorum that stores entries, commands are refused until space returns", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("a", "b"));
  const { revision } = await ended(client.put("b", "b"));
  const followers = cluster.members.filter((member) => member !== leader());
  for (const { storage } of followers) storage.fill(10e6);
  await cluster.runFor(3000);
  for (const command of [client.delete("a"), client.compact(revision)].map(failureOf))
    t.match(await ended(command), { code: "no_space", outcome: "not_applied", message: /add space/ });
  followers[0]?.storage.fill(2 ** 40);
  await cluster.runFor(3000);
  t.equal((await ended(client.count({ prefix: "a" }))).count, 1, "the delete does not take effect later");
  await ended(client.delete("a"));
});

t.test(
  "on roomy disks no write is refused: in idle groups, after an election, or with a member down",
  async (t) => {
    const { cluster, client, ended, leader } = virtualCluster(3, 1, undefined, { reserveBytes: RESERVE });
    await ended(client.put("first", ""));
    await ended(client.shards.spread("a/", 3).then(() => client.shards.settled()));
    for (const { storage } of cluster.members) storage.fill(20 * FREE);
    const refusal = t.capture(WriteRoom.prototype, "refusal", WriteRoom.prototype.refusal);
    const burst = () =>
      ended(Promise.all(Array.from({ length: 12 }, (_, key) => client.put(`a/${key}`, VALUE))));
    await cluster.runFor(10_000);
    await burst();
    leader().kill();
    await burst();
    await cluster.runFor(10_000);
    await burst();
    t.ok(refusal.calls.length >= 36);
    t.same(
      refusal.calls.flatMap((call) => ("returned" in call && call.returned) || []),
      [],
    );
  },
);

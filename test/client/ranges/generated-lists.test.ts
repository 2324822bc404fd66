// The property: a list or count shows one state of each group, or fails. Each family of keys is in one group, and every
// transaction renames one of its keys and writes the same value to all. So a state has a fixed number of keys, and one value.

import t from "tap";
import type { RangeOptions } from "../../../src/client/options.ts";
import { text } from "../../../src/client/text.ts";
import { hasCode } from "../../../src/core/base/errors.ts";
import { pause } from "../../../src/core/calls/pause.ts";
import type { RangeItem } from "../../../src/core/wire/reply-messages.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

/** The default catches the mutant `list-joins-current-pages`. */
const SEEDS = (process.env["LIST_SEEDS"] ?? "1").split(",").map(Number);
/** Before the shards move. None of these may fail. */
const LISTS = 25;
/** A family has its keys at two places. The unsharded one lies on both sides of the sharded prefix. */
const FAMILIES = [
  { places: ["a/", "z/"], keys: 2 },
  { places: ["s/big/a/", "s/big/z/"], keys: 24 },
  { places: ["s/{x}/a/", "s/{x}/z/"], keys: 3 },
  { places: ["s/y/a/", "s/y/z/"], keys: 1 },
] as const;
const RANGES = [
  { range: {}, families: [0, 1, 2, 3] },
  { range: { prefix: "s/" }, families: [1, 2, 3] },
  { range: { prefix: "s/big/" }, families: [1] },
  { range: { prefix: "s/{x}/" }, families: [2] },
];

for (const seed of SEEDS)
  t.test(`lists and counts show one state of each group while shards move: seed ${seed}`, async (t) => {
    const { cluster, client, ended } = virtualCluster(3, seed);
    t.teardown(() => client.close());
    const timers = cluster.newHost("pacer");
    timers.start(() => undefined);
    const random = new SeededRandom(seed);
    await cluster.runFor(3_000);
    const write = ({ places, keys }: (typeof FAMILIES)[number], round: number) => {
      const [from, to] = round % 2 === 0 ? places : [places[1], places[0]];
      const others = Array.from({ length: keys - 1 }, (_, at) => `${places[at % 2]}${at}`);
      const puts = [`${to}renamed`, ...others].map((key) => ({ put: key, value: `${round}` }));
      return client.txn({ do: [{ delete: `${from}renamed` }, ...puts] });
    };
    await ended(client.shards.spread("s/", 2));
    await ended(client.shards.settled({ timeoutMs: 50_000 }));
    for (const family of FAMILIES) await ended(write(family, 0));
    let round = 0;
    /** Runs a read while all families are being written. */
    const amidWrites = async <Answer>(read: Promise<Answer>): Promise<Answer> => {
      let isOver = false;
      const writing = async () => {
        while (!isOver)
          await Promise.all(FAMILIES.map((family) => write(family, round + 1))).then(() => round++);
      };
      const [answer] = await Promise.allSettled([read.finally(() => (isOver = true)), writing()]);
      return answer.status === "fulfilled" ? answer.value : Promise.reject(answer.reason);
    };
    const listed = async (options: RangeOptions): Promise<readonly RangeItem[]> => {
      const items: RangeItem[] = [];
      for await (const item of client.scan(options)) items.push(item);
      return items;
    };
    const wrong: string[] = [];
    async function check(list: number): Promise<void> {
      const { range, families } = random.pick(RANGES);
      const wanted = families.map((index) => FAMILIES[index]!);
      const read = { ...range, consistency: random.pick(["linearizable", "sequential", "stale"] as const) };
      const { count } = await amidWrites(client.count(read));
      if (count !== wanted.reduce((sum, { keys }) => sum + keys, 0)) wrong.push(`count ${list} is ${count}`);
      const size = { limit: random.pick([3, 7, 40]), bytesMax: random.pick([400, 1 << 20]) };
      const items = await amidWrites(listed({ ...read, ...size }));
      for (const { places, keys } of wanted) {
        const own = items.filter(({ key }) => places.some((place) => text(key).startsWith(place)));
        if (own.length !== keys || new Set(own.map((item) => text(item))).size !== 1)
          wrong.push(`list ${list} has ${own.map((item) => `${text(item.key)}=${text(item)}`)}`);
      }
    }
    const story = async () => {
      for (let list = 0; list < LISTS; list++) await check(list);
      await client.shards.spread("s/", 3);
      let isMoving = true;
      const moves = client.shards.settled({ timeoutMs: 50_000 }).finally(() => (isMoving = false));
      for (let list = LISTS; isMoving; list++) {
        await check(list).catch((error: unknown) =>
          hasCode(error, "compacted") ? undefined : Promise.reject(error),
        );
        await pause(timers, 40);
      }
      await moves;
    };
    await ended(story());
    t.same(wrong, []);
  });

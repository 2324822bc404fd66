// Seeded property test: wherever a live copy may be published, it equals the store. Each tag has its own history, because
// the groups of a sharded prefix share no revisions.

import t from "tap";
import { Client } from "../../../src/client/client.ts";
import { text } from "../../../src/client/text.ts";
import { awaitMoves } from "../../../src/lab/shards/recovery.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const TAGS = ["a/{0}/", "a/{1}/", "a/{2}/"];
const NAMES = ["p", "q", "r", "s", "t"];
const STEPS = 50;

t.setTimeout(300_000);

type World = ReturnType<typeof virtualCluster>;
type Keys = ReadonlyMap<string, string>;
interface State {
  readonly keys: Keys;
  /** Unknown for a sharded copy, and at the last key of a listing. */
  readonly revision: number | undefined;
}

function shown(keys: Keys | undefined, prefix: string): string {
  return [...(keys ?? [])]
    .filter(([key]) => key.startsWith(prefix))
    .sort()
    .join(" ");
}

/** A reader with its own client. It stalls at random, so that faults hit it during listings and revisions. */
function startReader({ cluster }: World, name: string, random: SeededRandom) {
  const host = cluster.newHost(name);
  host.start(() => undefined);
  const client = new Client(
    { endpoints: cluster.members.map(({ address }) => address) },
    cluster.seams(host),
  );
  const watch = client.watch({ prefix: "a/", now: true, progress: true });
  const published: State[] = [];
  const counts = { ready: 0, unmarked: 0 };
  async function read(): Promise<void> {
    const keys = new Map<string, string>();
    await host.sleep(random.below(500));
    for await (const event of watch) {
      if (event.kind === "put") keys.set(text(event.key), text(event));
      if (event.kind === "delete") keys.delete(text(event.key));
      const isProgress = event.kind === "progress";
      if (isProgress) counts.ready += Number(event.ready ?? 0);
      else counts.unmarked = event.endsRevision ? 0 : counts.unmarked + 1;
      const isExact = watch.cursor === undefined && (isProgress || event.time !== undefined);
      if (isProgress || event.endsRevision)
        published.push({ keys: new Map(keys), revision: isExact ? event.revision : undefined });
      if (random.below(5) === 0) await host.sleep(random.below(400));
    }
  }
  return { client, watch, published, counts, end: read().catch(String) };
}

/** Overwrites some keys of a tag, or deletes all of them in steps. */
async function write({ client, ended }: World, before: Keys, random: SeededRandom): Promise<State> {
  const prefix = `a/{${random.below(TAGS.length)}}/`;
  if (random.below(4) === 0 && shown(before, prefix) !== "") {
    const { revision } = await ended(client.get(prefix));
    await ended(client.deleteRange({ prefix, stepKeys: 1 + (revision % 2) }));
    return { revision: revision + 1, keys: new Map([...before].filter(([key]) => !key.startsWith(prefix))) };
  }
  const value = `${random.below(1e6)}`;
  const entries = NAMES.slice(random.below(4)).map((name) => [prefix + name, value] as const);
  const { revision } = await ended(client.putAll(entries, { timeoutMs: 30_000 }));
  return { revision, keys: new Map([...before, ...entries]) };
}

/** The first published copy that the store never had, or that is older than the copy before it. */
function firstWrong(
  published: readonly State[],
  history: readonly State[],
  prefix: string,
): State | undefined {
  const states = history.map(({ keys }) => shown(keys, prefix));
  let at = 0;
  return published.find(({ keys, revision }) => {
    at = states.indexOf(shown(keys, prefix), at);
    if (at < 0 || revision === undefined || prefix !== "a/") return at < 0;
    return states[at] !== states[history.findLastIndex((state) => (state.revision ?? 0) <= revision)];
  });
}

for (let seed = 1; seed <= 4; seed++)
  t.test(`every published copy is a state that the store had, seed ${seed}`, async (t) => {
    const isSharded = seed % 2 === 0;
    const random = new SeededRandom(seed);
    const world = virtualCluster(1, seed);
    const { cluster, client, ended, node } = world;
    let store: State = { keys: new Map(), revision: 0 };
    const history = [store];
    const readers: ReturnType<typeof startReader>[] = [];
    for (let step = 0; step < STEPS; step++) {
      store = await write(world, store.keys, random);
      history.push(store);
      if (step % 8 === 0) {
        readers.at(-3)?.client.close();
        const reader = startReader(world, `reader${step}`, random);
        readers.push(reader);
        await ended(reader.watch.started);
      }
      if (isSharded && step % 16 === 8)
        await ended(client.shards.spread("a/", step === 8 ? 2 : random.below(4))).then(() =>
          awaitMoves(cluster),
        );
      if (random.below(6) === 0)
        for (const { writes, state } of node(1).groups) writes.order.compactTo(state.machine.revision);
      if (random.below(12) === 0) {
        node(1).host.pause();
        await cluster.runFor(6000 + random.below(6000));
        node(1).host.resume();
      }
      await cluster.runFor(random.below(200));
    }
    await cluster.runFor(10_000);
    for (const { published, counts } of readers.slice(-3)) {
      t.equal(shown(published.at(-1)?.keys, "a/"), shown(store.keys, "a/"), "an open copy converges");
      t.same(counts, { ready: 1, unmarked: 0 });
    }
    for (const reader of readers) {
      reader.client.close();
      t.match(await ended(reader.end), /the client was closed/, "nothing else ends a watch");
      for (const prefix of isSharded ? TAGS : ["a/"])
        t.same(firstWrong(reader.published, history, prefix), undefined, "no copy differs from the store");
    }
  });

import { deepStrictEqual } from "node:assert";
import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { text } from "../../../../src/client/text.ts";
import { Account } from "../../../../src/core/admission/account.ts";
import { GatewayMemory } from "../../../../src/core/admission/gateway-memory.ts";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import { ANONYMOUS } from "../../../../src/gateway/http-api/access/access.ts";
import { exchange } from "../../../../src/gateway/http-api/exchange.ts";
import { WATCH_ROUTE } from "../../../../src/gateway/http-api/v1/watch-routes.ts";
import { ShardedCluster } from "../../../../src/lab/shards/cluster.ts";
import { fc } from "../../../framework/fast-check.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const LAYERS = ["library", "events", "lines", "poll"] as const;
/** `t/` is never sharded. */
const PARENTS = ["t/", "u/{a}/", "u/{b}/", "u/{c}/", "u/{d}/"];
const NAMES = ["1", "2", "3", "4", "5", "6", "7"];

type Layer = (typeof LAYERS)[number];

/** What a reader got at once, and how it continues. A delete has no value. */
interface Received {
  readonly changes: readonly { readonly key: string; readonly value?: string | undefined }[];
  readonly cursor: string;
}

type Step =
  | { readonly kind: "put"; readonly parent: string; readonly names: readonly string[] }
  | { readonly kind: "delete" }
  | { readonly kind: "shard"; readonly groups: number }
  | { readonly kind: "read"; readonly layer: Layer; readonly count: number };

const STEP = fc.oneof<fc.WeightedArbitrary<Step>[]>(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("put"),
      parent: fc.constantFrom(...PARENTS),
      names: fc.shuffledSubarray(NAMES, { minLength: 1 }),
    }),
  },
  { weight: 1, arbitrary: fc.constant({ kind: "delete" }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("shard"), groups: fc.integer({ min: 0, max: 3 }) }) },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant("read"),
      layer: fc.constantFrom(...LAYERS),
      count: fc.integer({ min: 1, max: 6 }),
    }),
  },
);

/** A cluster whose changes to a prefix are read a few at a time, each time by a new client. */
class Trial {
  readonly #world = virtualCluster(3);
  readonly #prefix: string;
  /** The values of each key, in order. */
  readonly written = new Map<string, (string | undefined)[]>();
  readonly received = new Map<string, (string | undefined)[]>();
  readonly cursors: string[] = [];
  #unread = 0;
  #writes = 0;
  #isSharded = false;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  async run(steps: readonly Step[]): Promise<void> {
    const { client, ended } = this.#world;
    const watch = client.watch({ prefix: this.#prefix });
    await ended(watch.started);
    this.cursors.push(watch.cursor ?? "");
    watch.close();
    for (const step of steps) await this.#take(step);
    for (let turn = 0; this.#unread > 0; turn++) await ended(this.#read(LAYERS[turn % 3] ?? "library", 4));
    await ended(this.#read("poll", 1));
    client.close();
  }

  async #take(step: Step): Promise<void> {
    const { client, ended } = this.#world;
    if (step.kind === "read") return this.#unread > 0 ? ended(this.#read(step.layer, step.count)) : undefined;
    if (step.kind === "shard") {
      if (step.groups === 0 && !this.#isSharded) return;
      this.#isSharded = step.groups > 0;
      await ended(client.shards.spread("u/", step.groups));
      await ended(client.shards.settled());
      return;
    }
    if (step.kind === "delete") {
      await ended(client.deleteRange({ prefix: "u/" }));
      for (const [key, values] of this.written)
        if (key.startsWith("u/") && values.at(-1) !== undefined) this.#note(key, undefined);
      return;
    }
    // Where it may, one revision alternates between keys that can be sharded later.
    const parentAt = (index: number) =>
      this.#isSharded || index % 2 === 0 ? step.parent : PARENTS[index % 5];
    const keys = step.names.map((name, index) => `${parentAt(index)}${name}`);
    const value = `${++this.#writes}`;
    await ended(client.txn({ do: keys.map((put) => ({ put, value })) }));
    for (const key of keys) this.#note(key, value);
  }

  #note(key: string, value: string | undefined): void {
    if (!key.startsWith(this.#prefix)) return;
    this.written.set(key, [...(this.written.get(key) ?? []), value]);
    this.#unread++;
  }

  async #read(layer: Layer, count: number): Promise<void> {
    const { cluster } = this.#world;
    const host = cluster.newHost(`reader-${this.cursors.length}`);
    host.start(() => undefined);
    const seams = cluster.seams(host);
    const client = new Client({ endpoints: cluster.members.map(({ address }) => address) }, seams);
    const wanted = { prefix: this.#prefix, cursor: this.cursors.at(-1) ?? "" };
    const left = Math.max(0, this.#unread - count);
    for await (const { changes, cursor } of layer === "library"
      ? byLibrary(client, wanted)
      : byHttp(layer, { client, ...seams }, wanted)) {
      for (const { key, value } of changes)
        this.received.set(key, [...(this.received.get(key) ?? []), value]);
      this.#unread -= changes.length;
      this.cursors.push(cursor);
      if (this.#unread <= left) break;
    }
    client.close();
  }
}

interface Wanted {
  readonly prefix: string;
  readonly cursor: string;
}

async function* byLibrary(client: Client, wanted: Wanted): AsyncIterable<Received> {
  const watch = client.watch(wanted);
  for await (const event of watch) {
    if (event.kind === "progress") continue;
    const value = event.kind === "put" ? text(event.record.value) : undefined;
    yield { changes: [{ key: text(event.key), value }], cursor: watch.cursor ?? "" };
  }
}

async function* byHttp(
  layer: Exclude<Layer, "library">,
  gateway: Pick<Parameters<typeof exchange>[2], "client" | "timers" | "clock" | "crypto">,
  { prefix, cursor }: Wanted,
): AsyncIterable<Received> {
  const [query, headers] = (
    {
      events: ["", { accept: "text/event-stream", "last-event-id": cursor }],
      lines: [`&cursor=${cursor}`, { accept: "application/x-ndjson" }],
      poll: [`&cursor=${cursor}&wait=100ms`, {}],
    } as const
  )[layer];
  const raw = { url: `/v1/watch?prefix=${encodeURIComponent(prefix)}${query}` };
  const { body } = await exchange(
    WATCH_ROUTE,
    { id: "", method: "GET", raw, params: {}, headers, body: undefined, ip: "", socket: {} },
    {
      ...gateway,
      principal: ANONYMOUS,
      reply: { header() {}, raw: { once() {} } },
      stopping: new AbortController().signal,
      memory: new Account(new GatewayMemory(), { sender: "", copies: 1 }),
      pause: async () => undefined,
    },
  );
  if (body.kind === "json") {
    const { events, cursor } = JSON.parse(JSON.stringify(body.value));
    yield { changes: events, cursor };
  }
  for await (const chunk of body.kind === "stream" ? body.chunks : []) {
    const [, id, json = ""] = /^(?:id: (.*)\ndata: )?(\{.*)/m.exec(`${chunk}`) ?? [];
    const data = JSON.parse(json);
    if ((data.error ?? data).code !== undefined) throw new Error(json);
    yield { changes: data.key === undefined ? [] : [data], cursor: id ?? data.cursor };
  }
}

t.test("a watch that is cut at any event resumes in any layer without a gap or a repeat", async (t) => {
  t.intercept(BOUNDS, "pageEvents", { value: new Bound(3) });
  t.intercept(BOUNDS, "pollChanges", { value: new Bound(2) });
  // The model of the simulator cannot follow a transaction over several tags.
  t.intercept(ShardedCluster.prototype, "oracleOf", { value: () => ({ onStep() {} }) });
  const cursors: string[] = [];
  const put = { kind: "put", parent: "u/{a}/", names: NAMES.toReversed() } as const;
  const read = { kind: "read", layer: "events", count: 2 } as const;
  const shard = (groups: number) => ({ kind: "shard", groups }) as const;
  const movesInsideRevisions = [put, read, shard(2), read, put, read, read, read, shard(3), read, shard(0)];
  const prefixes = ["", "u/", "u/{a}/", "t/"];
  await fc.assert(
    fc.property(
      fc.constantFrom(...prefixes),
      fc.array(STEP, { minLength: 15, maxLength: 30 }),
      async (prefix, steps) => {
        const trial = new Trial(prefix);
        await trial.run(steps);
        deepStrictEqual(trial.received, trial.written);
        cursors.push(...trial.cursors);
      },
    ),
    {
      numRuns: 9,
      endOnFailure: true,
      examples: prefixes.slice(0, 3).map((prefix): [string, Step[]] => [prefix, movesInsideRevisions]),
    },
  );
  for (const inside of [/^\d+\.\d+$/, /^c\w*\.\.sg-\w+~0/, /_.*~\d/, /~0\.\w+-\w+\./])
    t.ok(
      cursors.some((cursor) => inside.test(cursor)),
      `a reader has stopped inside a revision at ${inside}`,
    );
});

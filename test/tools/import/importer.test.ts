import t from "tap";
import type { GetReply, PutReply } from "../../../src/client/replies.ts";
import { conditionFailed, failure, KvdError } from "../../../src/core/base/errors.ts";
import type { ImportEntry } from "../../../src/tools/import/entry.ts";
import { type ImportMode, importEntries } from "../../../src/tools/import/importer.ts";

const ANSWERED = { revision: 1, servedBy: "n1" };
const UNSUPPORTED = new KvdError(failure("forbidden", "not_applied", "only single keys are allowed"));

/** A store that refuses batches, answers a little later, and remembers how many requests waited at most. */
class FakeStore {
  readonly values = new Map<string, Buffer>();
  readonly lifetimes = new Map<string, number | undefined>();
  failing: string | undefined;
  puts = 0;
  waitingMax = 0;
  #waiting = 0;

  readonly get = async (key: Uint8Array | string): Promise<GetReply> => {
    const value = this.values.get(String(Buffer.from(key)));
    const record =
      value === undefined ? undefined : { value, createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
    return {
      ...ANSWERED,
      record,
      timeLeftMs: this.lifetimes.get(String(Buffer.from(key))),
      level: "linearizable",
      stalenessMs: undefined,
    };
  };

  readonly range = () => Promise.reject(UNSUPPORTED);
  readonly txn = () => Promise.reject(UNSUPPORTED);

  readonly put = async (
    key: Uint8Array | string,
    value: Uint8Array | string,
    options: { readonly ifAbsent?: boolean; readonly ifRevision?: number; readonly ttlMs?: number } = {},
  ): Promise<PutReply> => {
    this.waitingMax = Math.max(this.waitingMax, ++this.#waiting);
    // A large value takes longer.
    for (let pass = 0; pass <= value.length / 1_000; pass++)
      await new Promise((resolve) => setImmediate(resolve));
    this.#waiting--;
    const name = String(Buffer.from(key));
    if (name === this.failing) throw new KvdError(failure("timeout", "unknown", "time is up"), "id");
    if (options.ifRevision !== undefined || (options.ifAbsent === true && this.values.has(name)))
      throw new KvdError(conditionFailed({ kind: "revision", revision: 1 }, "it is there"));
    this.puts++;
    this.values.set(name, Buffer.from(value));
    this.lifetimes.set(name, options.ttlMs);
    return { ...ANSWERED, createRevision: 1, version: 1, previous: undefined };
  };
}

const entry = (key: string, value: string, lifetime: ImportEntry[2] = {}): ImportEntry => [
  Buffer.from(key),
  Buffer.from(value),
  lifetime,
];

async function imported(
  store: Pick<FakeStore, "get" | "put" | "range" | "txn">,
  entries: readonly ImportEntry[],
  mode: ImportMode,
  isDryRun = false,
) {
  const found = entries.map((entry, index) => ({ entry, where: `line ${index + 1}` }));
  return importEntries(store, () => found, { mode, isDryRun, change: {}, warn: () => {}, onEntry: () => {} });
}

t.test("again it finds all as it left it", async (t) => {
  const store = new FakeStore();
  const entries = [entry("a", "1"), entry("b", "2", { ttlMs: 900 }), entry("c", "3", { leaseId: 7 })];
  t.same(await imported(store, entries, "same"), { put: 2, kept: 0, leased: 1 });
  t.equal(store.lifetimes.get("b"), 900);
  t.notOk(store.values.has("c"), "a key of a lease would stay for ever");
  t.same(await imported(store, entries, "same"), { put: 0, kept: 2, leased: 1 });
  t.equal(store.puts, 2);
});

t.test("a key with another value is kept, replaced, or stops it with line and key", async (t) => {
  const store = new FakeStore();
  store.values.set("b", Buffer.from("other"));
  const entries = [entry("a", "1"), entry("b", "2"), entry("c", "3")];
  await t.rejects(imported(store, entries, "same"), {
    message: /^line 2: b already exists with another/,
    reason: "negative",
  });
  t.equal(store.puts, 0, "neither earlier nor later lines are written");
  t.same(await imported(store, entries, "if-absent"), { put: 2, kept: 1, leased: 0 });
  t.equal(String(store.values.get("b")), "other");
  t.same(await imported(store, entries, "overwrite"), { put: 1, kept: 2, leased: 0 });
  t.equal(String(store.values.get("b")), "2");
});

t.test("a key that the input repeats with another value is not said to exist", async (t) => {
  const store = new FakeStore();
  await t.rejects(imported(store, [entry("a", "1"), entry("a", "2")], "same"), {
    message: /^line 2: a is repeated in the input with another value/,
  });
  t.equal(store.puts, 0);
});

t.test("overwriting skips an equal key, unless its lifetime would change", async (t) => {
  const store = new FakeStore();
  const timed = { ttlMs: 900 };
  await imported(store, [entry("a", "1"), entry("b", "2"), entry("c", "3", timed)], "overwrite");
  const again = [entry("a", "1"), entry("b", "2", timed), entry("c", "3")];
  t.same(await imported(store, again, "overwrite"), { put: 2, kept: 1, leased: 0 });
  t.same([store.puts, store.lifetimes.get("b"), store.lifetimes.get("c")], [5, 900, undefined]);
});

t.test("overwriting needs no permission to read", async (t) => {
  const get = () => Promise.reject(new KvdError(failure("forbidden", "not_applied", "no read permission")));
  t.match(await imported({ ...new FakeStore(), get }, [entry("a", "1")], "overwrite"), { put: 1 });
});

t.test("the last line for a key wins, whatever its size", async (t) => {
  const store = new FakeStore();
  const large = `old ${"x".repeat(100_000)}`;
  const entries = [entry("doc", large), entry("a", "1"), entry("doc", "newer"), entry("doc", "new")];
  t.same(await imported(store, entries, "overwrite"), { put: 4, kept: 0, leased: 0 });
  t.equal(String(store.values.get("doc")), "new");
  const other = new FakeStore();
  t.same(await imported(other, entries, "if-absent"), { put: 2, kept: 2, leased: 0 });
  t.equal(String(other.values.get("doc")), large, "the first one makes the key");
});

t.test("a dry run counts the same and puts nothing", async (t) => {
  const store = new FakeStore();
  store.values.set("b", Buffer.from("2"));
  const entries = [entry("a", "1"), entry("b", "2")];
  t.same(await imported(store, entries, "same", true), { put: 1, kept: 1, leased: 0 });
  t.same(await imported(store, entries, "overwrite", true), { put: 1, kept: 1, leased: 0 });
  t.equal(store.puts, 0);
});

t.test("many puts wait at a time, and never more than a bound; a failure names its line", async (t) => {
  const store = new FakeStore();
  const many = Array.from({ length: 300 }, (_, at) => entry(`k${at}`, "v"));
  await imported(store, many, "overwrite");
  t.ok(store.waitingMax > 8 && store.waitingMax <= 64, `${store.waitingMax} waited`);
  store.failing = "k77";
  store.values.clear();
  await t.rejects(imported(store, many, "overwrite"), {
    message: /^line 78: k77: time is up; run the import again to continue; \d+ keys were put$/,
    reason: "unknown",
  });
});

t.test("a batch with an unknown outcome is not repeated", async (t) => {
  const store = new FakeStore();
  const txn = () => Promise.reject(new KvdError(failure("timeout", "unknown", "time is up"), "id"));
  const many = Array.from({ length: 300 }, (_, at) => entry(`k${at}`, "v"));
  await t.rejects(imported({ ...store, txn }, many, "same"), {
    message: /^line 1: k0: time is up; .*some keys may have been put$/,
    reason: "unknown",
  });
  t.equal(store.values.size, 0);
});

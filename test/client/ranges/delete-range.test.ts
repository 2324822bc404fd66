import t from "tap";
import type { ChangeOptions, DeleteRangeOptions } from "../../../src/client/options.ts";
import { type DeleteSource, deleteRange } from "../../../src/client/ranges/delete-range.ts";
import type { OperationOf } from "../../../src/core/kv/command.ts";

const REQUEST_ID = { client: new Uint8Array(16), sequence: 1, deadlineMs: 1 };

type Change = (
  make: () => OperationOf<"delete-range" | "clear-range">,
  options: ChangeOptions,
) => Promise<object>;

function sourceOf(change: Change, parts: Partial<DeleteSource>): DeleteSource {
  const unexpected = () => {
    throw new Error("this was not expected");
  };
  const caller = { timeoutMs: 1_000, change } as DeleteSource["caller"];
  return {
    spread: unexpected,
    get: unexpected,
    after: async () => undefined,
    nowMs: () => 0,
    caller,
    ...parts,
  };
}

/** A cluster with `keys` keys. */
function store(keys: number) {
  const asked: { operation: ReturnType<Parameters<Change>[0]>; options: ChangeOptions }[] = [];
  const change: Change = async (make, options) => {
    asked.push({ operation: make(), options });
    return { revision: 1, count: keys, more: false, servedBy: "n1" };
  };
  return { asked, run: (options: DeleteRangeOptions) => deleteRange(options, sourceOf(change, {})) };
}

const errorOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "it succeeded",
    (error: unknown) => error,
  );

t.test("a limit above that of a slot is still one command", async (t) => {
  const limited = store(12_000);
  await limited.run({ prefix: "", limit: 12_000 });
  t.match(limited.asked, { length: 1, 0: { operation: { kind: "clear-range", limit: 12_000 } } });
});

t.test("a count that must match is asked for at once, and once", async (t) => {
  const guarded = store(5);
  t.match(await guarded.run({ prefix: "", expectedCount: 5, requestId: REQUEST_ID }), { count: 5 });
  t.match(guarded.asked, [
    { operation: { extent: { kind: "exactly", keys: 5 } }, options: { requestId: REQUEST_ID } },
  ]);
});

t.test(
  "options that contradict each other or mean nothing are refused before anything is sent",
  async (t) => {
    const untouched = store(5);
    for (const options of [
      { limit: 0 },
      { limit: 1.5 },
      { limit: 1, expectedCount: 1 },
      { expectedCount: -1 },
    ])
      t.match(await errorOf(untouched.run({ prefix: "", ...options })), {
        failure: { code: "bad_request", outcome: "not_applied" },
      });
    for (const options of [{}, { limit: 5 }])
      t.match(await errorOf(untouched.run(options)), { message: /no range specified/ });
    t.equal(untouched.asked.length, 0);
  },
);

t.test("a delete is one command, and has succeeded even if the wait for its last key fails", async (t) => {
  const kinds: string[] = [];
  const change: Change = async (make) => {
    kinds.push(make().kind);
    return {
      kind: "clear-range",
      revision: 7,
      count: 500_000,
      more: false,
      lastKey: Uint8Array.of(1),
      servedBy: "n1",
    };
  };
  const run = (get: DeleteSource["get"]) => deleteRange({ prefix: "" }, sourceOf(change, { get }));
  const reply = { count: 500_000, before: 6, more: false, servedBy: "n1" };
  t.strictSame(await run(async () => ({ revision: 56 })), { ...reply, revision: 7 });
  t.strictSame(await run(() => Promise.reject(new Error("timed out"))), { ...reply, revision: 7 });
  t.same(kinds, ["clear-range", "clear-range"]);
});

t.test("a repeat under the request id of a failed delete has the content of the first attempt", async (t) => {
  const sent: object[] = [];
  const source = sourceOf(async (make) => {
    sent.push(make());
    return { revision: 1, count: 0, more: false };
  }, {});
  await deleteRange({ prefix: "a", limit: 10_000 }, source);
  await deleteRange({ prefix: "a", limit: 10_000, requestId: REQUEST_ID }, source);
  t.same(sent, [sent[1], { ...sent[0], kind: "delete-range" }]);
});

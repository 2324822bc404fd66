import t from "tap";
import type { ChangeOptions, DeleteRangeOptions } from "../../../src/client/options.ts";
import { type DeleteSource, deleteRange } from "../../../src/client/ranges/delete-range.ts";
import { type Failure, failure, KvdError } from "../../../src/core/base/errors.ts";
import { formatRequestId } from "../../../src/core/calls/request-id.ts";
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
  return { spread: unexpected, get: unexpected, nowMs: () => 0, caller, ...parts };
}

/** A cluster of an earlier release with `keys` keys, in which each step takes 300 ms. */
function store(keys: number, failsAt = Number.POSITIVE_INFINITY) {
  const asked: { operation: OperationOf<"delete-range">; options: ChangeOptions }[] = [];
  let nowMs = 0;
  let left = keys;
  const change: Change = async (make, stepOptions) => {
    const operation = make();
    if (operation.kind === "clear-range")
      throw new KvdError(failure("bad_request", "not_applied", "not known"));
    asked.push({ operation, options: stepOptions });
    nowMs += 300;
    if (asked.length === failsAt)
      throw new KvdError(failure("no_leader", "not_applied", "nobody leads"), "id");
    const count = Math.min(left, operation.extent.keys);
    left -= count;
    return { kind: "delete-range", revision: asked.length, count, more: left > 0, servedBy: "n1" };
  };
  const run = (options: DeleteRangeOptions) => deleteRange(options, sourceOf(change, { nowMs: () => nowMs }));
  return { asked, run };
}

const errorOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "it succeeded",
    (error: unknown) => error,
  );

const extents = ({ asked }: ReturnType<typeof store>) => asked.map(({ operation }) => operation.extent);

t.test("in an older cluster a large range is deleted in steps of 10,000, within one time-out", async (t) => {
  const large = store(25_000);
  t.same(await large.run({ prefix: "a" }), {
    count: 25_000,
    before: 0,
    revision: 3,
    more: false,
    servedBy: "n1",
  });
  t.same(
    extents(large),
    Array.from({ length: 3 }, () => ({ kind: "up-to", keys: 10_000 })),
  );
  t.same(
    large.asked.map(({ options }) => options.timeoutMs),
    [1_000, 700, 400],
  );
  t.same(large.asked[2]?.operation.end, new TextEncoder().encode("b"));
});

t.test("a limit is kept over all steps, and says whether there is more", async (t) => {
  const limited = store(25_000);
  t.match(await limited.run({ prefix: "", limit: 12_000 }), { count: 12_000, more: true });
  t.same(extents(limited), [
    { kind: "up-to", keys: 10_000 },
    { kind: "up-to", keys: 2_000 },
  ]);
});

t.test("a count that must match is asked for at once, and once", async (t) => {
  const guarded = store(5);
  t.match(await guarded.run({ prefix: "", expectedCount: 5, requestId: REQUEST_ID }), { count: 5 });
  t.match(guarded.asked, [
    { operation: { extent: { kind: "exactly", keys: 5 } }, options: { requestId: REQUEST_ID } },
  ]);
});

t.test("a request id belongs to one step", async (t) => {
  const once = store(500);
  t.match(await once.run({ prefix: "", limit: 100, requestId: REQUEST_ID }), { count: 100, more: true });
  t.equal(once.asked.length, 1);
  const large = store(25_000);
  t.match(await large.run({ prefix: "", requestId: REQUEST_ID }), { count: 10_000, more: true });
  t.same(
    large.asked.map(({ options }) => options.requestId),
    [REQUEST_ID],
  );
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

t.test("once a step has deleted something, no error says that nothing was changed", async (t) => {
  t.match(await errorOf(store(25_000, 1).run({ prefix: "" })), {
    requestId: "id",
    failure: { outcome: "not_applied" },
  });
  t.match(await errorOf(store(25_000, 2).run({ prefix: "" })), {
    requestId: undefined,
    failure: { code: "no_leader", outcome: "unknown", retryable: true },
    message: /deleted 10000 keys.*nobody leads.*delete again/,
  });
});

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

/** A cluster that refuses the first commands for these reasons, and executes the next one. */
function refusing(...reasons: readonly Failure[]) {
  const sent: [kind: string, id: unknown][] = [];
  const source = sourceOf(async (make, { requestId }) => {
    const { kind } = make();
    const reason = reasons[sent.push([kind, requestId]) - 1];
    if (reason !== undefined) throw new KvdError(reason, formatRequestId(REQUEST_ID));
    return { kind, revision: 7, count: 3, more: false };
  }, {});
  return { sent, source };
}

const REFUSED_IN_DOUBT = failure("bad_request", "unknown", "a member runs an earlier version");
const REUSED = failure("sequence_reused", "not_applied", "the id belongs to another request");

t.test(
  "if an older cluster refuses the command after a lost attempt, the step goes under its id",
  async (t) => {
    const { sent, source } = refusing(REFUSED_IN_DOUBT);
    t.match(await deleteRange({ prefix: "a" }, source), { count: 3, before: 6 });
    t.same(sent, [
      ["clear-range", undefined],
      ["delete-range", REQUEST_ID],
    ]);
  },
);

t.test("if the lost attempt was executed after all, the delete gets its answer", async (t) => {
  const { sent, source } = refusing(REFUSED_IN_DOUBT, REUSED);
  t.match(await deleteRange({ prefix: "a" }, source), { count: 3, before: 6 });
  t.same(sent.at(-1), ["clear-range", REQUEST_ID]);
});

t.test("a repeat after the upgrade gets the answer of the step that was sent before it", async (t) => {
  const { sent, source } = refusing(REUSED);
  t.match(await deleteRange({ prefix: "a", requestId: REQUEST_ID }, source), { count: 3, before: 6 });
  t.same(sent.at(-1), ["delete-range", REQUEST_ID]);
});

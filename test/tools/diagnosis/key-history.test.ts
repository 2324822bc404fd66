import t from "tap";
import type { Operation } from "../../../src/lab/oracles/history/history.ts";
import { checkKey } from "../../../src/lab/oracles/history/key-checker.ts";
import { type Call, contradictionIn } from "../../../src/tools/diagnosis/key-history.ts";
import { fc } from "../../framework/fast-check.ts";

type State = readonly [revision: number, version: number, createRevision: number];

function call(fromMs: number, toMs: number, [revision, version, createRevision]: State, id?: string): Call {
  const isRepeated = id?.endsWith(" again") ?? false;
  const sighting = { key: "k", revision, version, createRevision, isChange: id !== undefined, isRepeated };
  return { fromMs, toMs, id: id?.replace(" again", ""), sighting };
}

const ABSENT: State = [0, 0, 0];
const WRITE = call(0, 1, [5, 2, 3], "a");

t.test("each kind of wrong history is caught, and reduced to the calls that show it", async (t) => {
  const wrong: readonly (readonly [RegExp, ...Call[]])[] = [
    [/a read saw revision 3/, WRITE, call(2, 3, [3, 1, 3])],
    [/a read saw revision 3/, call(0, 1, [5, 0, 0], "a"), call(2, 3, [3, 1, 3])],
    [/a write took revision 5/, call(-2, -1, [5, 2, 3]), WRITE],
    [/two writes were assigned/, WRITE, call(0, 1, [5, 2, 3], "b")],
    [/two states/, WRITE, call(0, 1, [5, 1, 5])],
    [/a write was lost/, WRITE, call(2, 3, [6, 2, 3], "b")],
    [/a write was lost/, call(0, 1, [5, 0, 0], "a"), call(2, 3, [6, 2, 3])],
    [/read as absent/, WRITE, call(2, 3, ABSENT), call(4, 5, [5, 2, 3])],
  ];
  for (const [reason, ...calls] of wrong) {
    const found = contradictionIn([call(-9, -8, [1, 1, 1], "x"), call(8, 9, [9, 1, 9]), ...calls]);
    t.match(found?.reason, reason);
    t.strictSame(found?.calls, calls);
    t.notOk(
      calls.some((one) => contradictionIn(calls.filter((other) => other !== one))),
      "each is needed",
    );
  }
});

t.test("overlaps, retries and unseen writes are no contradiction", async (t) => {
  t.notOk(contradictionIn([WRITE, call(1, 2, [3, 1, 3])]));
  t.notOk(contradictionIn([WRITE, call(2, 3, [6, 3, 3], "b"), call(4, 5, [5, 2, 3], "a again")]));
  t.notOk(contradictionIn([WRITE, call(2, 3, ABSENT), call(4, 5, [20, 7, 9])]));
});

/** The same call for the lab's checker. */
function operationOf({ fromMs, toMs, sighting }: Call): Operation {
  const { revision, version, createRevision, isChange } = sighting;
  const times = { client: "c", key: "k", invoked: fromMs, returned: toMs, invokedMs: 0, returnedMs: 0 };
  const tag = `${revision}`;
  const record = version === 0 ? undefined : { tag, version, createRevision, modRevision: revision };
  if (!isChange) return { ...times, action: { kind: "get" }, outcome: { kind: "read", record, revision } };
  if (version === 0)
    return { ...times, action: { kind: "delete" }, outcome: { kind: "deleted", deleted: true, revision } };
  return {
    ...times,
    action: { kind: "put", tag },
    outcome: { kind: "put", version, createRevision, revision },
  };
}

t.test("it objects to a sample only if the lab's checker finds no order for the whole history", async (t) => {
  const step = fc.record({
    kind: fc.constantFrom("put", "get", "delete"),
    shift: fc.nat(4),
    length: fc.nat(2),
    isSampled: fc.nat(4),
  });
  const verdicts = new Set<string>();
  const holds = fc.property(fc.array(step, { maxLength: 9 }), (steps) => {
    let state = ABSENT;
    const calls = steps.map(({ kind, shift, length }, index) => {
      const [fromMs, revision] = [index * 1.01 + shift, index + 1];
      const toMs = fromMs + length + 0.5;
      if (kind === "get" || (kind === "delete" && state === ABSENT)) return call(fromMs, toMs, state);
      state = kind === "put" ? [revision, state[1] + 1, state[2] || revision] : ABSENT;
      return call(fromMs, toMs, [revision, state[1], state[2]], `${index}`);
    });
    const found = contradictionIn(calls.filter((_, index) => steps[index]!.isSampled > 0));
    const { kind } = checkKey(calls.map(operationOf));
    verdicts.add(`${kind} ${found !== undefined}`);
    return found === undefined || kind === "impossible";
  });
  await fc.assert(holds, { numRuns: 1500 });
  t.ok(verdicts.has("impossible true") && verdicts.has("linearizable false"));
});

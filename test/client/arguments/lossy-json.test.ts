import t from "tap";
import { hasRoundedInteger, lossIn } from "../../../src/client/arguments/lossy-json.ts";
import { withSharedCluster } from "../../framework/clusters/shared-cluster.ts";

const ID = "9007199254740993";

t.test("only an integer that is written back with other digits counts as rounded", async (t) => {
  const isRounded = (text: string) => hasRoundedInteger(text, JSON.stringify(JSON.parse(text)));
  for (const text of [ID, `[-${ID}]`, `["\\\\",${ID}${ID}]`]) t.ok(isRounded(text), text);
  for (const text of [`"${ID}"`, `"\\"${ID}"`, `0.${ID}`, "9007199254740992"]) t.notOk(isRounded(text), text);
  t.notOk(hasRoundedInteger(`[${ID}]`, "[]"));
});

t.test("a JSON write that loses data warns once for each call site, and still succeeds", (t) =>
  withSharedCluster(async (_, client) => {
    const warnings = t.capture(process, "emitWarning");
    const values: unknown[] = [{ at: new Date(0), none: null }, { n: NaN }, new Map(), [Promise.resolve(1)]];
    for (let round = 0; round < 2; round++) {
      for (const value of values) {
        await client.putJson("a", value);
        t.equal(await client.getText("a"), JSON.stringify(value));
      }
      await client.updateJson("a", () => 1);
      await client.put("a", `{"id":${ID}}`);
      await client.updateJson<object>("a", (user) => ({ ...user, name: "Ada" }));
    }
    t.same(
      warnings.args().map(([text]) => /lossy-json\.test.*?: ([^;]*)/.exec(`${text}`)?.[1]),
      [
        "NaN would become null",
        "a Map would become {}",
        "a Promise would become {}",
        "an integer above 2^53 was rounded",
      ],
    );
  }),
);

t.test("a loss is found at any depth, but not behind a toJSON method", async (t) => {
  const loss = (value: unknown) => lossIn(value, JSON.stringify(value));
  t.match(loss({ a: [1, { b: null, c: new Set([1]) }] }), /a Set/);
  t.match(loss([[Number.POSITIVE_INFINITY]]), /Infinity/);
  const cyclic = Object.assign(new Map(), { toJSON: () => ({}) });
  t.equal(loss({ empty: {}, none: null, cyclic: Object.assign(cyclic, { cyclic }) }), undefined);
});

t.test("putJson stores nearly all the nesting that JSON.stringify can write", (t) =>
  withSharedCluster(async (_, client) => {
    const nested = (depth: number) => JSON.parse(`${"[".repeat(depth)}null${"]".repeat(depth)}`);
    let depth = 1_000;
    try {
      for (; depth < 20_000; depth += 100) JSON.stringify(nested(depth));
    } catch {
      depth -= 300;
    }
    await t.resolves(client.putJson("deep", nested(depth)));
  }),
);

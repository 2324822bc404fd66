import t from "tap";
import { prefixEnd } from "../../../../src/core/base/bytes.ts";
import { decodeShape, encodeShape } from "../../../../src/core/base/shape.ts";
import { keyAccess } from "../../../../src/core/kv/access/key-access.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { locate, locateTogether } from "../../../../src/core/kv/shards/location.ts";
import {
  SCOPE,
  SHARD_COUNT,
  shardBit,
  shardOf,
  shardsIn,
  tagOf,
} from "../../../../src/core/kv/shards/shard.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const prefix = text("u/");

t.test("a tag is the text in the first braces, or else the first segment", async (t) => {
  const tags = {
    "u/42/name": "42",
    "u/42": "42",
    "u/": "",
    "u/x/{7}/{8}": "7",
    "u/{}x": "",
    "u/{7/x": "{7",
    "u/}{7}": "7",
  };
  for (const [key, tag] of Object.entries(tags)) t.equal(keyText(tagOf(text(key), prefix)), tag, key);
  t.equal(keyText(tagOf(text("u/42/name"), text("u"))), "/42");
  t.equal(keyText(tagOf(text("{u}/42/name"), text("{u}/"))), "42", "braces in the prefix do not count");
});

t.test("a tag's shard never changes, because stored data depends on it", async (t) => {
  const vectors = [
    ["", 753],
    ["a", 101],
    ["42", 286],
    ["foobar", 429],
    ["user-1000000", 38],
    ["é", 594],
  ] as const;
  for (const [tag, shard] of vectors) t.equal(shardOf(text(`u/{${tag}}`), prefix), shard, tag);
});

t.test("consecutive numbers fill the quarters of the shards evenly", async (t) => {
  const quarters = Array.from({ length: 20_000 }, (_, id) => shardOf(text(`u/${id}`), prefix) >>> 8);
  for (const quarter of [0, 1, 2, 3])
    t.ok(Math.abs(quarters.filter((one) => one === quarter).length - 5000) < 250);
});

t.test("a shard set round-trips through its encoding", async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.nat(SHARD_COUNT - 1)), (members) => {
      const shards = members.reduce((set, shard) => set | shardBit(shard), 0n);
      const scope = decodeShape(SCOPE, encodeShape(SCOPE, { prefix, shards }));
      return (
        typeof scope !== "string" &&
        `${shardsIn(scope.shards)}` === `${members.toSorted((left, right) => left - right)}`
      );
    }),
  );
});

t.test("a range with one location has no key elsewhere", async () => {
  const part = fc.string({ unit: fc.constantFrom("u/", "u", "/", "{", "}", "{1}", "2"), maxLength: 3 });
  await fc.assert(
    fc.property(part, part, (start, rest) => {
      const location = locate([{ prefix }], { start: text(start), end: prefixEnd(text(start)) });
      if (location.kind === "home") return !(start + rest).startsWith("u/");
      return location.kind === "spread" || location.shard === shardOf(text(start + rest), prefix);
    }),
    { numRuns: 2000 },
  );
});

t.test("a request may access the keys of one tag, or only keys of the root group", async (t) => {
  const together = (...keys: string[]) =>
    locateTogether(
      [{ prefix }, { prefix: text("v/") }],
      keys.map((key) => keyAccess("write", text(key))),
    );
  t.match(together("u/1/a", "u/x/{1}"), { kind: "tag" });
  t.match(together("a", "z"), { kind: "home" });
  for (const other of ["u/2", "v/1", "a"]) {
    t.match(together("u/1", other), { code: "cross_shard", message: `'u/1' and '${other}'` });
    t.match(together(other, "u/1"), { code: "cross_shard" });
  }
});

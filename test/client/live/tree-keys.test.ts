// The expected trees come from the yaml package and from the merge below, never from kvd's own mapping.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse, stringify } from "yaml";
import { sourceOf } from "../../../src/cli/kvcli/config/apply-source.ts";
import { Arguments } from "../../../src/cli/shared/program/command.ts";
import { pathOf, segmentOf } from "../../../src/client/live/tree-keys.ts";
import { applyWhole } from "../../../src/tools/apply/commit.ts";
import { planOf } from "../../../src/tools/apply/plan.ts";
import { fc } from "../../framework/fast-check.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";
import { tempDirectory } from "../../framework/scope.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

type Tree = Record<string, unknown>;

const directory = tempDirectory(t);
const anyName = fc.constantFrom(
  "a",
  "b",
  "",
  "/api",
  "/api/v2",
  "a/b",
  "a~1b",
  "~",
  "é x",
  "toString",
  "null",
);
const anyScalar = fc.constantFrom(null, true, false, 0, 1.5, "null", "~", "{}", "False", "1.10", "x\n", "é");
const { anyTree } = fc.letrec<{ anyTree: Tree; anyValue: unknown }>((tie) => ({
  anyTree: fc.dictionary(anyName, tie("anyValue"), { maxKeys: 4, noNullPrototype: true }),
  anyValue: fc.oneof({ maxDepth: 3 }, anyScalar, tie("anyTree"), fc.array(tie("anyValue"), { maxLength: 3 })),
}));

const isMap = (value: unknown): value is Tree => value?.constructor === Object;

function merged(earlier: Tree, later: Tree): Tree {
  const tree = new Map(Object.entries(earlier));
  for (const [name, value] of Object.entries(later)) {
    const old = tree.get(name);
    tree.set(name, isMap(value) && isMap(old) ? merged(old, value) : value);
  }
  return Object.fromEntries(tree);
}

/** What the manual promises for a parsed value. */
function served(value: unknown, splitsLists: boolean): unknown {
  if (value === null) return undefined;
  if (typeof value !== "object") return `${value}`;
  if (Array.isArray(value) && !splitsLists) return JSON.stringify(value);
  const members = Object.entries(value)
    .map(([name, member]) => [name, served(member, splitsLists)])
    .filter(([, member]) => member !== undefined);
  return Object.fromEntries(members);
}

t.test("names and the segments of keys correspond one to one", (t) =>
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom("~", "0", "1", "2", "/", "a") }), (text) => {
      t.strictSame(pathOf(segmentOf(text)), [text]);
      if (!text.split("/").includes("")) t.equal(pathOf(text).map(segmentOf).join("/"), text);
    }),
  ),
);

t.test("after any sequence of layered files, a service gets what the yaml package reads", async (t) => {
  const { client, ended } = virtualCluster(1);
  const anyStep = fc.record({
    layers: fc.array(anyTree, { minLength: 1, maxLength: 3 }),
    prunes: fc.boolean(),
    isJson: fc.boolean(),
  });
  let serial = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(anyStep, { maxLength: 4 }), fc.boolean(), async (steps, splitsLists) => {
      const prefix = `p${serial++}/`;
      let expected: Tree = {};
      for (const { layers, prunes, isJson } of steps) {
        // A JSON object without any nesting is a list of keys.
        const texts = layers.map((tree) => (isJson ? JSON.stringify({ ...tree, z: {} }) : stringify(tree)));
        const paths = texts.map((_, at) => join(directory, `${at}.${isJson ? "json" : "yaml"}`));
        for (const [at, path] of paths.entries()) writeFileSync(path, texts[at] ?? "");
        const args = new Arguments({ prefix, source: paths, "split-lists": splitsLists });
        const source = await sourceOf({ args, terminal: new FakeTerminal(), argv: [] });
        const plan = await ended(planOf(client, { source, prunes, joinsLists: false }));
        if (plan.changes.length > 0) await ended(applyWhole(client, plan));
        const tree = texts.map((text) => parse(text)).reduce(merged);
        expected = served(prunes ? tree : merged(expected, tree), splitsLists) as Tree;
        const live = await ended(client.live({ prefix, schema: (input) => input }));
        live.close();
        t.strictSame(live.value, expected);
        t.same((await ended(planOf(client, plan))).changes, [], "a second run changes nothing");
      }
    }),
    { numRuns: 150 },
  );
});

import assert from "node:assert/strict";
import t from "tap";
import { parse } from "yaml";
import { parseTree } from "../../../../src/tools/kube/objects/tree.ts";
import { yamlText } from "../../../../src/tools/kube/objects/yaml-text.ts";
import { AWKWARD_TEXT } from "../../../framework/etcd/awkward-text.ts";
import { fc } from "../../../framework/fast-check.ts";

t.test("both versions of YAML read every text as itself", async () => {
  await fc.assert(
    fc.property(AWKWARD_TEXT, AWKWARD_TEXT, (name, text) => {
      const tree = { data: { [`${name}`.replace(/^<<$/, "")]: text }, list: [text] };
      for (const version of ["1.1", "1.2"] as const)
        assert.deepEqual(parse(`${yamlText(tree)}\n`, { version }), tree);
    }),
    { numRuns: 300 },
  );
});

t.test("what only Go's reader misreads gets quotes, and integers stay exact", async (t) => {
  for (const text of ["0X1F", "0o644", "\tname\nrow", " \n", "<<"])
    t.equal(yamlText(text), JSON.stringify(text));
  t.equal(yamlText("a\u2028b"), '"a\\u2028b"');
  t.equal(yamlText(parseTree('{"size":9007199254740993}')), "size: 9007199254740993");
});

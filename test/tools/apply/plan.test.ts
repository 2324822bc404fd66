import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { treeOf } from "../../../src/client/live/tree-keys.ts";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { planOf } from "../../../src/tools/apply/plan.ts";
import { Source } from "../../../src/tools/apply/source.ts";
import { fc } from "../../framework/fast-check.ts";

const PREFIX = Buffer.from("p/");
const EMPTY_STORE = { revisions: async () => 1, scan: () => [] } as unknown as Client;

const isAccepted = (check: () => unknown): Promise<boolean> =>
  Promise.try(check).then(
    () => true,
    () => false,
  );

t.test("a plan is refused exactly if client.live could not nest its keys", async (t) => {
  const name = fc
    .array(fc.constantFrom("a", "a.", "", "~2"), { minLength: 1, maxLength: 3 })
    .map((path) => path.join("/"));
  const settings = fc.dictionary(name, fc.constantFrom("", "1"), { maxKeys: 5 });
  const property = fc.asyncProperty(settings, async (values) => {
    const source = new Source(PREFIX, EMPTY_BYTES);
    for (const [key, value] of Object.entries(values)) source.add(Buffer.from(key), Buffer.from(value));
    const items = Array.from(source.values, ([key, value]) => ({ key: Buffer.from(key), value }));
    const isTree = await isAccepted(() => treeOf(items, PREFIX, () => ""));
    return (
      isTree === (await isAccepted(() => planOf(EMPTY_STORE, { source, prunes: false, joinsLists: false })))
    );
  });
  await t.resolves(fc.assert(property, { numRuns: 5_000 }));
});

import t from "tap";
import type { StoredRow } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { merged } from "../../../../src/tools/backup/snapshot/merged-rows.ts";

/** Each letter is a key, and each digit a lease. */
async function* pagesOf(...pages: string[]): AsyncGenerator<StoredRow[]> {
  for (const page of pages)
    yield [...page].map((key) => ({
      table: key < "a" ? "leases" : "keys",
      key: Buffer.from(key),
      value: undefined,
    }));
}

async function textOf(...sources: AsyncGenerator<StoredRow[]>[]): Promise<string> {
  let text = "";
  for await (const rows of merged(sources)) text += rows.map(({ key }) => key).join("");
  return text;
}

t.test("ascending keys stay ascending", async (t) => {
  t.equal(
    await textOf(pagesOf("ad", "", "g"), pagesOf(), pagesOf("", "bc", "h"), pagesOf("1ef")),
    "1abcdefgh",
  );
});

t.test("a later row of a key stays behind the earlier one", async (t) => {
  t.equal(await textOf(pagesOf("bd", "b1f"), pagesOf("ace")), "abcdb1ef");
});

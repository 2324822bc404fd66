import { compareBytes } from "../../../core/base/bytes.ts";
import { Heap } from "../../../core/kv/heap.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";

type Source = AsyncGenerator<readonly StoredRow[]>;

/** The next row of a source, which is at `index` in `page`. */
interface Head {
  readonly row: StoredRow;
  readonly index: number;
  readonly page: readonly StoredRow[];
  readonly source: Source;
}

/**
 * Merges snapshot rows, preserving the order within each. Sorted inputs produce sorted output, so a restore can append
 * the rows.
 */
export async function* merged(sources: readonly Source[]): AsyncGenerator<readonly StoredRow[]> {
  const heads = new Heap<Head>(comesBefore);
  const turnPage = async (source: Source): Promise<void> => {
    for (let next = await source.next(); !next.done; next = await source.next()) {
      const [row] = next.value;
      if (row !== undefined) return heads.push({ row, index: 0, page: next.value, source });
    }
  };
  try {
    for (const source of sources) await turnPage(source);
    const rows: StoredRow[] = [];
    for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
      const { page, source } = head;
      const index = head.index + 1;
      const row = page[index];
      rows.push(head.row);
      if (row !== undefined) heads.push({ row, index, page, source });
      else {
        yield rows.splice(0);
        await turnPage(source);
      }
    }
  } finally {
    for (const source of sources) await source.return(undefined);
  }
}

/** The rows of other tables come first. */
function comesBefore({ row: one }: Head, { row: other }: Head): boolean {
  return other.table === "keys" && (one.table !== "keys" || compareBytes(one.key, other.key) < 0);
}

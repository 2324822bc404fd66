import { compareBytes } from "../../core/base/bytes.ts";

/** Merges streams sorted by key. */
export async function* mergeByKey<Item extends { readonly key: Uint8Array }>(
  streams: readonly AsyncGenerator<Item, void>[],
): AsyncGenerator<Item, void, undefined> {
  const heads = await Promise.all(
    streams.map(async (stream) => ({ stream, item: (await stream.next()).value })),
  );
  for (;;) {
    const lowest = heads.reduce((low, head) =>
      head.item && (!low.item || compareBytes(head.item.key, low.item.key) < 0) ? head : low,
    );
    if (!lowest.item) return;
    yield lowest.item;
    lowest.item = (await lowest.stream.next()).value;
  }
}

import { keyAfter } from "../../core/base/bytes.ts";
import { VALUE_BYTES_MAX } from "../../core/base/limits.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import { sectionsOf, sharesOf } from "../calls/sections.ts";
import type { ReadOptions } from "../options.ts";
import type { GetReply } from "../replies.ts";
import { GroupReader } from "./group-reader.ts";
import { throughMoves } from "./ranges.ts";

const ONE_KEY = { limit: 1, bytesMax: VALUE_BYTES_MAX, keysOnly: false };

/** Reads the keys at one revision of each group. Starts again if a shard moves. */
export function getMany(
  caller: Caller,
  keys: readonly Uint8Array[],
  options: ReadOptions,
): Promise<GetReply[]> {
  return throughMoves(caller, options, async () => {
    const [reader, { map }] = [new GroupReader(caller, options, READ_NAMES.range), caller];
    const replies: GetReply[] = [];
    for (const start of keys) {
      const sections = sectionsOf(map.prefixes, { start, end: keyAfter(start) });
      const shares = sections.flatMap((section) => sharesOf(map, section));
      const parts = await reader.read(shares, ONE_KEY, false, options);
      const { items, answered } = parts.reduce((found, part) => (part.items.length > 0 ? part : found));
      replies.push({ record: items[0]?.record, timeLeftMs: items[0]?.timeLeftMs, ...answered });
    }
    return replies;
  });
}

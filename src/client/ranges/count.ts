import { ROOT_GROUP } from "../../core/base/ids.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import { type Share, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { CountOptions } from "../options.ts";
import type { CountReply } from "../replies.ts";
import { GroupReader } from "./group-reader.ts";
import { throughMoves, together } from "./ranges.ts";

const COUNT = { counts: true, limit: 1, bytesMax: 1, keysOnly: true } as const;

/** Counts the keys of a range, at one revision of each group. Starts again if a shard moves. */
export function countKeys(caller: Caller, options: CountOptions): Promise<CountReply> {
  return throughMoves(caller, options, async () => {
    const reader = new GroupReader(caller, options, READ_NAMES.count);
    const [{ map }, interval] = [caller, intervalOf(options)];
    const sections = reader.isForRoot(interval)
      ? [[{ ...interval, group: ROOT_GROUP }]]
      : sectionsOf(map.prefixes, interval).map((section) => sharesOf(map, section));
    const counts: CountReply[] = [];
    for (const section of sections)
      for (let shares: readonly Share[] = section; shares.length > 0;) {
        const parts = await reader.read(shares, COUNT, false, options);
        counts.push(...parts.map(({ answered, count }) => ({ ...answered, count })));
        shares = shares.flatMap((share, index) => {
          const start = parts[index]?.nextKey;
          return start ? { ...share, start } : [];
        });
      }
    return counts.reduce((first, other) => ({ ...together(first, other), count: first.count + other.count }));
  });
}

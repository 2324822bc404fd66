// A move stores a second copy of its shards on every member of the target group, even on those that have the first. So the mover
// measures the shards, and begins only if they fit everywhere. Writes continue meanwhile, so it checks again before each page.

import { prefixEnd } from "../../../core/base/bytes.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { LOG_TAIL_BYTES } from "../../../core/base/limits.ts";
import { addUsage, NO_USAGE, type Usage, type UsageStep } from "../../../core/kv/history/usage.ts";
import { groupOf, type Move, type ShardMap } from "../../../core/kv/shards/map.ts";
import { LINEARIZABLE } from "../../../core/wire/request-messages.ts";
import type { Group } from "../groups/group.ts";
import { mebibytes } from "../space/space.ts";

/** A move leaves this multiple of the reserve, so that writes continue. */
const KEPT_RESERVES = 1.25;
const KEY_OVERHEAD_BYTES = 128;
const ROW_WASTE_BYTES_MAX = 4096;
/** Shards that did not fit are measured again after this long, since keys may have been deleted. */
const MEASURED_MS = 60_000;

/** Reads the size of the shards, from this key on. */
export interface Measure {
  readonly kind: "measure";
  readonly group: GroupId;
  readonly move: Move;
  readonly from: Uint8Array;
}

/** A scan of the shards that are to move. It is complete once `from` is undefined. */
interface Measurement {
  readonly name: string;
  readonly sinceMs: number;
  usage: Usage;
  from: Uint8Array | undefined;
}

/** Tells the root group's leader whether a move fits on the members of its target group. */
export class MoveRoom {
  readonly #groups: { readonly home: Group; readonly all: readonly Group[] };
  #measurement: Measurement | undefined;

  constructor(groups: { readonly home: Group; readonly all: readonly Group[] }) {
    this.#groups = groups;
  }

  /** The read that has to come first, or why the move does not fit, or undefined if it may begin. */
  check(map: ShardMap, move: Move, nowMs: number): Measure | string | undefined {
    const source = this.#groups.all.find(({ id }) => id === move.from)?.state;
    const wholeBytes = source && 3 * (source.bytes + source.space.unflushedBytes);
    if (wholeBytes !== undefined && this.#tooSmall(map, move.to, wholeBytes) === undefined) return undefined;
    const name = `${move.epoch} ${move.from} ${move.prefix} ${move.shards}`;
    const last = this.#measurement;
    const isCurrent = last?.name === name && (last.from !== undefined || nowMs - last.sinceMs < MEASURED_MS);
    const measurement = isCurrent ? last : { name, sinceMs: nowMs, usage: NO_USAGE, from: move.prefix };
    this.#measurement = measurement;
    if (measurement.from !== undefined)
      return { kind: "measure", group: move.from, move, from: measurement.from };
    const bytes = storedBytesOf(measurement.usage);
    const node = this.#tooSmall(map, move.to, bytes);
    return (
      node &&
      `a shard move needs ${mebibytes(bytes)} of disk space besides the reserve, and ${this.#nameOf(node)} has less`
    );
  }

  onMeasured({ sums, next }: UsageStep): void {
    const measurement = this.#measurement;
    if (measurement === undefined) return;
    measurement.usage = sums.reduce(addUsage, measurement.usage);
    measurement.from = next?.kind === "keys" ? next.from : undefined;
  }

  /** Why a move in progress may copy no more, if so. */
  shortage(map: ShardMap, { to }: Move): string | undefined {
    const node = this.#tooSmall(map, to, 1);
    return node && `a shard move has no disk space left on ${this.#nameOf(node)}`;
  }

  /** A member that does not answer is not affected yet, and fetches the group only if it fits. */
  #tooSmall(map: ShardMap, group: GroupId, bytes: number): NodeId | undefined {
    const { roster, memberSpace } = this.#groups.home.context;
    const members = groupOf(map, group)?.members ?? roster.members.map(({ id }) => id);
    return members.find((id) => {
      const report = memberSpace.of(id);
      if (report === undefined) return false;
      const freeBytes = group === ROOT_GROUP ? report.freeBytes : report.unusedBytes;
      return bytes > Math.max(0, freeBytes - KEPT_RESERVES * report.reserveBytes);
    });
  }

  #nameOf(node: NodeId): string {
    return this.#groups.home.context.roster.nameOf(node);
  }
}

/** The request for the next page of a measurement. */
export function measureRequest({ group, move: { prefix, shards }, from }: Measure) {
  const cursor = { kind: "keys", from } as const;
  const usage = { prefixBytes: prefix.length, separator: 0, depth: 0, listsKeys: false, cursor };
  const page = {
    start: prefix,
    end: prefixEnd(prefix),
    limit: 1,
    bytesMax: 1,
    keysOnly: true,
    counts: true,
  } as const;
  return {
    kind: "range",
    group,
    scope: { prefix, shards },
    ...page,
    usage,
    consistency: LINEARIZABLE,
  } as const;
}

/** Small rows leave their pages half empty, and a large one may waste most of its last page. The log keeps the last rows too. */
function storedBytesOf({ keys, bytes }: Usage): number {
  return (
    bytes +
    Math.min(bytes, keys * ROW_WASTE_BYTES_MAX) +
    keys * KEY_OVERHEAD_BYTES +
    Math.min(bytes, LOG_TAIL_BYTES)
  );
}

import { modifyOperation } from "../../../client/arguments/operations.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import { RESULT_GRACE_MS } from "../../../core/base/limits.ts";
import type { Command, Operation } from "../../../core/kv/command.ts";
import { encodeExecuted } from "../../../core/kv/exactly-once/executed-layout.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import type { Move } from "../../../core/kv/shards/map.ts";
import { firstCursor } from "../../../core/kv/shards/page.ts";
import { shardBit, shardOf } from "../../../core/kv/shards/shard.ts";
import { encodedCommand } from "../../../node/runtime/writes/encoded-command.ts";
import { stepCommand } from "./mover-states.ts";

/** The bounds of a shard move search. */
export interface MoveScenario {
  readonly name: string;
  readonly about: string;
  /** 1 moves the shard from group 1 to group 2; 2 also moves it back. */
  readonly moves: 1 | 2;
  readonly movers: number;
  /**
   * Each request may reach either group at any time and any number of times, once the requests that it acknowledges
   * were executed.
   */
  readonly requests: readonly Command[];
  /** Whether the time of each group may jump to LATE_MS. */
  readonly hasTime: boolean;
  /** An operator action that may occur at any time before the first move changes the owner. Requires `moves: 1`. */
  readonly repair?: "isCancelled" | "isTargetLost";
}

const PREFIX = textBytes("p/");
export const KEY = textBytes("p/k");
const DEADLINE_MS = 1000;
/** By this time, the stored results and any key with a TTL have expired. */
export const LATE_MS = 2 * DEADLINE_MS + RESULT_GRACE_MS;

function moveOf(epoch: number, from: number, to: number): Move {
  return {
    prefix: PREFIX,
    shards: shardBit(shardOf(KEY, PREFIX)),
    epoch,
    from: from as GroupId,
    to: to as GroupId,
  };
}

export const MOVES = [moveOf(2, 1, 2), moveOf(3, 2, 1)] as const;

/** The log that assigns the shard to group 1, with one key in it. */
export function firstLog(): readonly Command[] {
  const move = moveOf(1, 0, 1);
  const record = { value: textBytes("0"), createRevision: 1, modRevision: 1, version: 1 };
  const page = {
    rows: [{ key: KEY, record, expiresMs: undefined }],
    results: encodeExecuted([]),
    next: { ...firstCursor(PREFIX), pages: 1 },
    release: { revision: 2, timeMs: 0 },
  };
  return [stepCommand({ kind: "expect", move }), stepCommand({ kind: "copy", move, page })];
}

function request(sequence: number, operation: Operation, acknowledged = 0): Command {
  return encodedCommand(
    { client: new Uint8Array(16).fill(1), sequence, acknowledged, deadlineMs: DEADLINE_MS },
    operation,
  ).command;
}

const INCR = modifyOperation(KEY, { op: "incr" }, {});

export const MOVE_SCENARIOS: readonly MoveScenario[] = [
  {
    name: "shard-move",
    about: "two movers move a shard to another group while a client writes, acknowledges and retries",
    moves: 1,
    movers: 2,
    requests: [request(1, INCR), request(2, INCR, 1)],
    hasTime: false,
  },
  {
    name: "shard-results",
    about: "results move to a group where their client has already acknowledged them",
    moves: 1,
    movers: 1,
    // Any group executes a compaction, so it represents a request for another shard.
    requests: [request(1, INCR), request(2, INCR), request(3, { kind: "compact", revision: 0 }, 2)],
    hasTime: false,
  },
  {
    name: "shard-time",
    about:
      "a key is touched, expires and is compacted while its shard moves between groups whose clocks differ",
    moves: 1,
    movers: 1,
    requests: [
      request(1, INCR),
      request(2, { kind: "touch", key: KEY, ttlMs: 100 }),
      request(3, { kind: "compact", revision: 100 }),
    ],
    hasTime: true,
  },
  {
    name: "shard-return",
    about: "a shard moves away and back, and a mover of the first move is still running",
    moves: 2,
    movers: 2,
    requests: [request(1, INCR), request(2, { kind: "delete", key: KEY, previous: false }, 1)],
    hasTime: false,
  },
  {
    name: "shard-cancel",
    about: "an operator cancels a move at any step, while a mover continues unaware of the cancellation",
    moves: 1,
    movers: 2,
    requests: [request(1, INCR)],
    hasTime: false,
    repair: "isCancelled",
  },
  {
    name: "shard-target-lost",
    about:
      "the target group is declared lost at any step, but is only partitioned and still applies delayed steps",
    moves: 1,
    movers: 2,
    requests: [request(1, INCR)],
    hasTime: false,
    repair: "isTargetLost",
  },
];

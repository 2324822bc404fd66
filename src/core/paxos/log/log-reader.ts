import type { Ballot, Slot } from "../../base/ids.ts";
import type { GoverningMembership } from "../membership/membership.ts";
import type { Value } from "../value.ts";
import type { Slots } from "./slot-set.ts";

/** One row of the log as it was written. `chosen` marks a value that was fetched as chosen. */
export interface LogEntry {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly value: Value;
  readonly chosen: boolean;
}

/** Reads one group's durable log. The replica itself remembers entries that are still being written. */
export interface LogReader {
  /** The entry, "damaged" when its record fails its checks, undefined when the slot has no entry. */
  read(slot: Slot): LogEntry | "damaged" | undefined;
}

/** The content of a group's log at start. Every row was verified. */
export interface RecoveredLog {
  readonly promised: Ballot;
  /** The highest ballot of any entry ever written here. */
  readonly acceptedMax: Ballot;
  /** The first slot that is kept. Everything below it was truncated. */
  readonly firstKept: Slot;
  /** Every slot in [firstKept, learned) holds the chosen value, except the `damaged` ones. */
  readonly learned: Slot;
  /** The chain digest over the slots below `learned`. */
  readonly digest: number;
  /** One past the highest slot ever accepted. The entries from `learned` on may have gaps. */
  readonly end: Slot;
  /** The membership after the slots below `learned`. */
  readonly membership: GoverningMembership;
  /** Slots in [firstKept, end) whose record is lost or fails its checks. */
  readonly damaged: Slots;
}

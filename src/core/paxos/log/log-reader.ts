import type { Ballot, Slot } from "../../base/ids.ts";
import type { GoverningMembership } from "../membership/membership.ts";
import type { Value } from "../value.ts";
import type { Slots } from "./slot-set.ts";

/** A stored log row. `chosen` marks a value that was fetched as chosen. */
export interface LogEntry {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly value: Value;
  readonly chosen: boolean;
}

/** Reads one group's durable log. The replica caches entries that are still being written. */
export interface LogReader {
  /** Returns the entry, "damaged" if it fails verification, or undefined if the slot is empty. */
  read(slot: Slot): LogEntry | "damaged" | undefined;
}

/** A group's log as recovered at startup. Every row was verified. */
export interface RecoveredLog {
  readonly promised: Ballot;
  /** The highest ballot of any entry ever written here. */
  readonly acceptedMax: Ballot;
  /** The first retained slot. Everything below it was truncated. */
  readonly firstKept: Slot;
  /** Every slot in [firstKept, learned) holds the chosen value, except the `damaged` ones. */
  readonly learned: Slot;
  /** The chain digest over the slots below `learned`. */
  readonly digest: number;
  /** One past the highest slot ever accepted. The entries from `learned` on may have gaps. */
  readonly end: Slot;
  /** The membership after the slots below `learned`. */
  readonly membership: GoverningMembership;
  /** Slots in [firstKept, end) whose record is missing or fails verification. */
  readonly damaged: Slots;
}

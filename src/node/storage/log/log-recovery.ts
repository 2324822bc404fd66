import { type GroupId, offsetSlot, type Slot, slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { SlotSet } from "../../../core/paxos/log/slot-set.ts";
import type { GoverningMembership } from "../../../core/paxos/membership/membership.ts";
import { type EntryRow, joinEntry } from "../format/entry-rows.ts";
import { decodeGoverning } from "../format/membership-record.ts";
import { openRecord, RECORD_TYPE } from "../format/record.ts";
import { ENTRY_KEY_BYTES, entryKey, groupKey, membershipKey, readSlot } from "../format/schema.ts";
import { type EntryMark, Fingerprint } from "./fingerprint.ts";
import type { LogSummary } from "./log-summary.ts";
import type { RowReader } from "./recent-rows.ts";
import { decodeSummary } from "./summary-record.ts";

/** The metadata needed to overwrite an entry above the learned watermark. */
export interface HeldEntry extends EntryMark {
  readonly rowCount: number;
}

/** One group's log. Every row was verified. */
export interface RecoveredGroup {
  readonly summary: LogSummary;
  /** The membership in effect from the learned watermark onward. */
  readonly membership: GoverningMembership;

  /** The fingerprint in the summary. It covers everything that was written, even if it was lost. */
  readonly fingerprint: Fingerprint;
  /** Intact entries in [learned, end). */
  readonly held: Map<Slot, HeldEntry>;
  /** Damaged slots in [firstKept, end). */
  readonly damaged: SlotSet;
  /** The lowest slot below `firstKept` that still has rows, else `firstKept`. */
  readonly garbageFrom: Slot;
}

/** This node's promises or accepted entries cannot be recovered from the log. */
export class LogLostError extends Error {
  override readonly name = "LogLostError";
}

/** A slot that has rows. `read` is undefined when they are not intact. */
interface ScannedSlot {
  readonly slot: Slot;
  readonly read: ReturnType<typeof joinEntry>;
}

/** Reads and verifies the group's log. Throws LogLostError or LayoutError when the summary is not intact. */
export function recoverGroup(log: RowReader, crypto: Crypto, group: GroupId): RecoveredGroup {
  const key = groupKey(group);
  const body = openRecord(crypto, RECORD_TYPE.logSummary, key, log.get("groups", key));
  if (body === undefined) throw new LogLostError(`the promise of group ${group} is missing`);
  const { summary, fingerprint } = decodeSummary(body);
  const membership = recoverMembership(log, crypto, group);
  if (membership.since > 1) summary.onMembership(membership);
  const { firstKept, learned, end } = summary;

  const held = new Map<Slot, HeldEntry>();
  const damaged = new SlotSet();
  const actual = new Fingerprint();
  let next = firstKept;
  for (const { slot, read } of scanSlots(log, crypto, group, firstKept)) {
    if (slot >= end) {
      if (read === undefined) continue;
      throw new LogLostError(`the summary of group ${group} is older than its entry ${slot}`);
    }
    if (slot < learned) {
      damaged.add(next, slot);
      next = offsetSlot(slot, 1);
    }
    if (read === undefined) damaged.add(slot);
    else if (slot >= learned) {
      const { entry, checksum, rowCount } = read;
      if (!entry.chosen && entry.ballot > summary.promised) {
        throw new LogLostError(`the promise of group ${group} is older than its entry ${slot}`);
      }
      const mark = { slot, ballot: entry.ballot, checksum, rowCount };
      held.set(slot, mark);
      actual.add(mark);
    }
  }
  damaged.add(next, learned);
  if (!actual.equals(fingerprint)) addUnknown(damaged, { summary, held, fingerprint, actual });
  const garbageFrom = findGarbage(log, group, firstKept);
  return { summary, membership, fingerprint, held, damaged, garbageFrom };
}

/**
 * Reads the membership's record. `init` writes one, so a missing record is a loss, and does not mean that the
 * membership never changed.
 */
function recoverMembership(log: RowReader, crypto: Crypto, group: GroupId): GoverningMembership {
  const key = membershipKey(group);
  const body = openRecord(crypto, RECORD_TYPE.membership, key, log.get("meta", key));
  if (body === undefined) throw new LogLostError(`the membership of group ${group} is missing`);
  return decodeGoverning(body);
}

/**
 * The entries above the learned watermark failed verification. If rows are missing, any absent slot may have been
 * written and lost. Otherwise some row is wrong, and it could be any of them.
 */
function addUnknown(
  damaged: SlotSet,
  found: Pick<RecoveredGroup, "summary" | "held" | "fingerprint"> & { readonly actual: Fingerprint },
): void {
  const { summary, held, fingerprint, actual } = found;
  let from = summary.learned;
  for (const sound of actual.count < fingerprint.count ? held.keys() : []) {
    damaged.add(from, sound);
    from = offsetSlot(sound, 1);
  }
  damaged.add(from, summary.end);
}

/** The nonempty slots starting at `from`, in ascending order. */
export function* scanSlots(
  log: RowReader,
  crypto: Crypto,
  group: GroupId,
  from: Slot,
): Generator<ScannedSlot> {
  let current: Slot | undefined;
  let rows: EntryRow[] = [];
  const bounds = { start: entryKey(group, from, 0), end: groupKey((group + 1) as GroupId) };
  for (const row of log.range("entries", bounds)) {
    // kvd never writes a key of another length. The expected row is detected as missing elsewhere.
    if (row.key.length !== ENTRY_KEY_BYTES) continue;
    const slot = readSlot(row.key);
    if (current !== undefined && slot !== current) {
      yield { slot: current, read: joinEntry(crypto, current, rows) };
      rows = [];
    }
    current = slot;
    rows.push(row);
  }
  if (current !== undefined) yield { slot: current, read: joinEntry(crypto, current, rows) };
}

function findGarbage(log: RowReader, group: GroupId, firstKept: Slot): Slot {
  const bounds = { start: entryKey(group, slot(0), 0), end: entryKey(group, firstKept, 0) };
  for (const key of log.keys("entries", bounds)) return readSlot(key);
  return firstKept;
}

import { BALLOT_ZERO, type Ballot, type GroupId, type NodeId, type Slot } from "../../../core/base/ids.ts";
import type { Write } from "../../../core/paxos/effects.ts";
import type { LogEntry } from "../../../core/paxos/log/log-reader.ts";
import { NO_EFFECTS } from "../../../core/paxos/outbox.ts";
import type { Step } from "../../../node/runtime/base/step.ts";
import type { DiskRecord } from "../disk-record.ts";
import { demand } from "../violation.ts";
import { Grants } from "./grants.ts";
import { HigherPromiseCheck } from "./higher-promise.ts";
import { Statements } from "./statements.ts";

interface PendingWrites {
  readonly sequence: number;
  readonly writes: readonly Write[];
}

/** The learned watermark at the arrival of each read. A lower index would be stale. */
type ReadFloors = Map<string, Slot>;

/** The oracle's record of one member. It tracks the disk for the whole run, and the memory until the process ends. */
export class MemberTrack {
  readonly id: NodeId;
  readonly name: string;
  readonly statements: Statements;
  readonly overtaken: HigherPromiseCheck;
  grants: Grants;
  #startCount = 0;
  /** Log entries verified to hold the chosen value. */
  readonly verified = new WeakSet<LogEntry>();
  /** The process has not taken a step yet. */
  isNew = true;
  promised: Ballot = BALLOT_ZERO;
  /** The ballot of the last leadership transfer request that this process has sent. */
  handedOver: Ballot = BALLOT_ZERO;
  /** One past the highest slot proposed at this member's latest ballot. */
  proposed = { ballot: BALLOT_ZERO, end: 1 as Slot };
  /** The learned watermark in memory. */
  learned = 1 as Slot;
  /** This process's in-memory entries at or above the learned watermark. */
  readonly held = new Map<Slot, LogEntry>();
  readonly floors: ReadFloors = new Map();
  #pending: PendingWrites[] = [];

  /** The epoch of the membership that the member uses. */
  epoch: number;

  /** `votersIn` returns the voters of an epoch's membership. */
  constructor(id: NodeId, name: string, first: number, votersIn: (epoch: number) => readonly NodeId[]) {
    this.id = id;
    this.name = name;
    this.statements = new Statements(name);
    this.epoch = first;
    this.overtaken = new HigherPromiseCheck(() => votersIn(this.epoch));
    this.grants = new Grants(name, false);
  }

  /** Whether no rule applies to the step, as is true of most ticks. */
  isIdle({ input, effects, view }: Step): boolean {
    if (input.kind !== "tick" || effects !== NO_EFFECTS || this.isNew) return false;
    return view.promised === this.promised && view.chosen === this.learned && view.epoch === this.epoch;
  }

  /** Called when the process exits. Its memory is lost, and each pending write may or may not have reached the disk. */
  onDeath(disk: DiskRecord): void {
    this.isNew = true;
    this.overtaken.onDeath();
    this.held.clear();
    this.floors.clear();
    this.#pending = [];
    demand(
      disk.startCount > this.#startCount,
      "I34 start counts rise",
      () => `${this.name} has start count ${disk.startCount}, previously ${this.#startCount}`,
    );
    this.#startCount = disk.startCount;
  }

  /** Called on a process's first step, with its disk contents. */
  onBirth(disk: DiskRecord, group: GroupId): void {
    const { summary, entries } = disk.log(group);
    this.isNew = false;
    this.grants = new Grants(this.name, disk.startCount > 1);
    this.handedOver = BALLOT_ZERO;
    this.proposed = { ballot: BALLOT_ZERO, end: 1 as Slot };
    this.promised = summary.promised;
    this.learned = summary.learned;
    for (const entry of entries.values()) if (entry.slot >= summary.learned) this.held.set(entry.slot, entry);
  }

  onWrites(sequence: number, writes: readonly Write[]): void {
    if (writes.length > 0) this.#pending.push({ sequence, writes });
    for (const write of writes) {
      if (write.kind === "entry" && write.entry.slot >= this.learned) {
        this.held.set(write.entry.slot, write.entry);
      }
    }
  }

  /** Returns the entries that became durable with the writes up to `sequence`. */
  takeDurable(sequence: number): readonly LogEntry[] {
    const entries: LogEntry[] = [];
    while (this.#pending[0] !== undefined && this.#pending[0].sequence <= sequence) {
      for (const write of this.#pending.shift()?.writes ?? []) {
        if (write.kind === "entry") entries.push(write.entry);
      }
    }
    return entries;
  }
}

import type { Slot } from "../../core/base/ids.ts";
import type { Write } from "../../core/paxos/effects.ts";
import type { LogEntry } from "../../core/paxos/log/log-reader.ts";
import { LogSummary } from "../../node/storage/log/log-summary.ts";

/** The expected contents of a group's log after the writes applied so far. */
export class LogImage {
  readonly summary: LogSummary;
  readonly entries: Map<Slot, LogEntry>;
  readonly damaged: Set<Slot>;

  constructor(from?: LogImage) {
    this.summary = from?.summary.copy() ?? new LogSummary();
    this.entries = new Map(from?.entries);
    this.damaged = new Set(from?.damaged);
  }

  /** Applies one atomic batch. */
  apply(writes: readonly Write[]): void {
    for (const write of writes) this.#applyOne(write);
    for (const write of writes) if (write.kind === "entry") this.summary.assertAccepted(write.entry);
    this.summary.assertMembership();
  }

  #drop(below: Slot): void {
    for (const slots of [this.entries, this.damaged])
      for (const at of slots.keys()) if (at < below) slots.delete(at);
  }

  #applyOne(write: Write): void {
    switch (write.kind) {
      case "promised":
        return this.summary.onPromised(write.ballot);
      case "entry":
        this.entries.set(write.entry.slot, write.entry);
        this.damaged.delete(write.entry.slot);
        return this.summary.onEntry(write.entry);
      case "learned":
        return this.summary.onLearned(write.watermark, write.digest, (at) => this.entries.has(at));
      case "membership":
        return this.summary.onMembership(write);
      case "truncate":
        this.#drop(write.below);
        return this.summary.onTruncate(write.below);
      case "install":
        this.#drop(write.watermark);
        return this.summary.onInstall(write.watermark, write.digest);
    }
  }
}

import type { NodeBase } from "../replica/context.ts";
import type { PeerDisks } from "./peer-disks.ts";

/** A running, reachable voter connects well within this time. */
const MEETING_MS = 2_000;

type Context = Pick<NodeBase, "alarms" | "clock" | "log" | "marks" | "roster">;

/**
 * A node started from a copy of its directory may have lost votes, which only the other voters can detect. It therefore
 * acts as a learner until it has connected to all of them. A majority of copies does not wait for the rest, or a
 * cluster that was moved to new disks could not start without every member.
 */
export class Vouching {
  readonly #context: Context;
  readonly #disks: PeerDisks;
  readonly #dueMs: number;
  #mayVote: boolean;

  constructor(context: Context, disks: PeerDisks) {
    this.#context = context;
    this.#disks = disks;
    this.#dueMs = context.clock.nowMs() + MEETING_MS;
    this.#mayVote = context.marks?.isCopy !== true;
  }

  get mayVote(): boolean {
    return this.#mayVote;
  }

  tick(nowMs: number): void {
    if (this.#mayVote) return;
    const { roster, alarms, marks, log } = this.#context;
    const unmet = this.#disks.unmet.map((id) => roster.nameOf(id)).join(", ");
    if (unmet !== "" && nowMs < this.#dueMs) return;
    if (unmet !== "" && !this.#disks.isAmongCopies) return alarms.raise("copied", waitingText(unmet));
    this.#mayVote = true;
    alarms.clear("copied");
    marks?.acceptCopy();
    log("info", "copy_accepted", unmet === "" ? {} : { without: unmet });
  }
}

function waitingText(unmet: string): string {
  return (
    `copied: this data directory is a copy and may lack acknowledged writes, so the node votes only after it has contacted ${unmet}. ` +
    "If that cannot happen and the original has not run since it was copied, delete the file 'inode' in the " +
    "data directory and restart the node"
  );
}

import type { Alarms } from "../health/alarms.ts";
import type { NodeDeps } from "../node-deps.ts";
import type { PeerDisks } from "./peer-disks.ts";
import type { Roster } from "./roster.ts";

/** A voter that runs and can be reached has met this node long before this. */
const MEETING_MS = 2_000;
const SUBJECT = "copy";

/**
 * A node that has started from a copy of its directory may have forgotten votes, and only the other voters can know.
 * So it learns, but does not vote until it has met all of them. A majority of copies does not wait for the rest, or a
 * cluster that was moved to new disks could not start without every member.
 */
export class Vouching {
  readonly #node: Pick<NodeDeps, "clock" | "log" | "marks">;
  readonly #disks: PeerDisks;
  readonly #roster: Roster;
  readonly #alarms: Alarms;
  readonly #dueMs: number;
  #mayVote: boolean;

  constructor(
    node: Pick<NodeDeps, "clock" | "log" | "marks">,
    disks: PeerDisks,
    roster: Roster,
    alarms: Alarms,
  ) {
    this.#node = node;
    this.#disks = disks;
    this.#roster = roster;
    this.#alarms = alarms;
    this.#dueMs = node.clock.nowMs() + MEETING_MS;
    this.#mayVote = node.marks?.isCopy !== true;
  }

  get mayVote(): boolean {
    return this.#mayVote;
  }

  tick(nowMs: number): void {
    if (this.#mayVote) return;
    const unmet = this.#disks.unmet.map((id) => this.#roster.nameOf(id)).join(", ");
    if (unmet !== "" && nowMs < this.#dueMs) return;
    if (unmet !== "" && !this.#disks.isAmongCopies) return this.#alarms.raise(SUBJECT, waitingText(unmet));
    this.#mayVote = true;
    this.#alarms.clear(SUBJECT);
    this.#node.marks?.acceptCopy();
    this.#node.log("info", "copy_accepted", unmet === "" ? {} : { without: unmet });
  }
}

function waitingText(unmet: string): string {
  return (
    `copied: this data directory is a copy and may lack acknowledged writes, so the node votes only after it has met ${unmet}. ` +
    "If that cannot happen and the original has not run since it was copied, delete the file 'inode' in the " +
    "data directory and restart the node"
  );
}

import type { Commit } from "../base/commit-queue.ts";
import { logWrites } from "../base/commit-queue.ts";
import type { Groups } from "../groups/groups.ts";
import type { Survey } from "../leading/survey.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { NodeBase } from "../replica/context.ts";

/** Used only for a counter. */
const SLOW_WRITE_MS = 75;

interface Context extends Pick<NodeBase, "clock" | "commits" | "counters" | "measures" | "storage"> {
  readonly survey: Survey;
}

/** Writes log commits one at a time for all groups, and notifies each group when its writes are durable. */
export class LogWriter {
  readonly #groups: Groups;
  readonly #disks: PeerDisks;
  readonly #context: Context;
  /** Called after each commit's effects are performed. Must start the next commit. */
  readonly #afterCommit: () => void;

  constructor(context: Context, groups: Groups, disks: PeerDisks, afterCommit: () => void) {
    this.#groups = groups;
    this.#disks = disks;
    this.#context = context;
    this.#afterCommit = afterCommit;
  }

  /** Begins the next commit, if one is due and none is in progress. Returns whether it did. */
  begin(): boolean {
    const commit = this.#context.commits.begin();
    if (commit === undefined) return false;
    const { clock, storage } = this.#context;
    const startMs = clock.nowMs();
    storage.writeLog(logWrites(commit), () => this.#onCommitted(commit, clock.nowMs() - startMs));
    return true;
  }

  /** Reports a durable commit to each group that wrote to it, and sends the messages that were waiting for it. */
  #onCommitted(commit: Commit, elapsedMs: number): void {
    const { measures, counters, commits, survey } = this.#context;
    measures.committed(elapsedMs);
    survey.onCommit(elapsedMs);
    counters.add("log_commits");
    counters.add("log_commit_ms", elapsedMs);
    if (elapsedMs > SLOW_WRITE_MS) counters.add("log_commits_slow");
    commits.end();
    for (const [group, { writeSequence, writes }] of commit.groups)
      this.#groups.get(group)?.onDurable(writeSequence, writes);
    for (const peer of commit.peers) this.#disks.onRemembered(peer);
    for (const { group, envelopes } of commit.messages) this.#groups.get(group)?.peerSender.send(envelopes);
    this.#afterCommit();
  }
}

import type { GroupId, Slot } from "../../../core/base/ids.ts";
import type { DefragmentPhase, DefragmentProgress } from "../../../core/wire/disk-metrics.ts";
import type { DefragmentHooks, DefragmentOutcome } from "../../storage/storage.ts";
import { OWN_LINK } from "../access/link-rights.ts";
import { WASTE, type WasteBounds } from "../base/node-options.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { Vouching } from "../members/vouching.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";
import { DefragmentTurns } from "./defragment-turns.ts";
import type { Group } from "./group.ts";

/** Unused space must be seen in this many consecutive checks. Each check inspects every group's file. */
const LOOKS = 6;
const LOOK_MS_MIN = 1000;
/** After an automatic round, the node pauses for this multiple of its duration, plus `WasteBounds.afterMs`. */
const PAUSE_FACTOR = 10;
/** A node that cannot reach a leader may need the space too, so it proceeds even if this read fails. */
const BARRIER = { kind: "floor", id: 0, timeoutMs: 1000, consistency: { level: "linearizable" } } as const;
/** A requested round copies a file only if the unused space exceeds this fraction of both its used size and `bytesMin`. */
const REQUESTED_PART = 1 / 16;

/** A caller that times out and retries leaves a stale callback, and a round can take minutes. */
const WAITING_MAX = 256;

/** The log, states and snapshots. */
const KINDS_OF_FILES = 3;

/** Work that continues at the next tick. */
type Steps<Result = void> = Generator<undefined, Result>;

interface DefragmentedGroups {
  readonly all: readonly Group[];
  /** Undefined if the group was removed from this node. */
  wake(id: GroupId): Group | undefined;
}

interface Round {
  readonly isRequested: boolean;
  /** The files that were replaced. */
  defragmented: number;
}

/** A file, or all files of one kind. */
interface Usage {
  readonly usedBytes: number;
  readonly unusedBytes: number;
}

interface Context
  extends Pick<
    NodeBase,
    "clock" | "log" | "marks" | "options" | "roster" | "self" | "storage" | "transport"
  > {
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly space: Space;
  readonly vouching: Pick<Vouching, "mayVote">;
}

/**
 * Reclaims disk space online. LMDB reuses free pages but never releases them to the file system, so the node copies the
 * rows to a new file. A round first lets the states delete their compacted history. It then renews or drops snapshots,
 * which lets a single node truncate its log. Finally it copies the log, and each state.
 *
 * A round starts on operator request, or automatically when the log, state or snapshot files have been mostly unused
 * for a while.
 */
export class Defragmenter {
  readonly turns: DefragmentTurns;
  readonly #context: Context;
  readonly #groups: DefragmentedGroups;
  readonly #waste: WasteBounds;
  #steps: Steps | undefined;
  #isRequested = false;
  #rounds = 0;
  readonly #onIdle: (() => void)[] = [];
  #phase: DefragmentPhase = "idle";
  #copy = { copiedBytes: 0, totalBytes: 0 };
  #trouble = { neededBytes: 0, isDamaged: false, isLimited: false };
  #lookedMs = Number.NEGATIVE_INFINITY;
  #wastefulSinceMs: number | undefined;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, groups: DefragmentedGroups) {
    this.#context = context;
    this.#groups = groups;
    this.#waste = context.options.waste ?? WASTE;
    this.turns = new DefragmentTurns(context);
  }

  /** Whether a round is running or requested, which requires frequent ticks. */
  get isBusy(): boolean {
    return this.#steps !== undefined || this.#isRequested;
  }

  /** Whether there is capacity for another caller to wait for completion. */
  get canAwait(): boolean {
    return this.#onIdle.length < WAITING_MAX;
  }

  get progress(): DefragmentProgress {
    const phase = this.#phase === "idle" && this.#isRequested ? "preparing" : this.#phase;
    return { phase, ...this.#copy, ...this.#trouble };
  }

  /** Changes with each phase, and always differs before and after a round. */
  get stage(): string {
    return `${this.#rounds} ${this.progress.phase}`;
  }

  /** The space that a round would reclaim. */
  get unusedBytes(): number {
    return this.#usages().reduce((sum, { unusedBytes }) => sum + unusedBytes, 0);
  }

  /**
   * Requests a round. If one is running, another is queued, because it may already have passed a file. `onIdle` is
   * called when the last one completes.
   */
  request(onIdle?: () => void): void {
    if (onIdle !== undefined) this.#onIdle.push(onIdle);
    this.#isRequested = true;
  }

  tick(nowMs: number): void {
    if (this.#steps === undefined && (this.#isRequested || this.#isDue(nowMs))) {
      this.#steps = this.#run({ isRequested: this.#isRequested, defragmented: 0 });
      this.#isRequested = false;
    }
    if (this.#steps?.next().done === true) this.#steps = undefined;
    this.turns.tick(nowMs);
  }

  #isDue(nowMs: number): boolean {
    if (nowMs - this.#lookedMs < Math.max(LOOK_MS_MIN, this.#waste.afterMs / LOOKS)) return false;
    this.#lookedMs = nowMs;
    const isWasteful =
      this.#usages().some((usage) => this.#isMostlyUnused(usage)) ||
      this.#groups.all.some(({ snapshots }) => snapshots.isStale);
    this.#wastefulSinceMs = isWasteful ? (this.#wastefulSinceMs ?? nowMs) : undefined;
    const dueMs = (this.#wastefulSinceMs ?? Number.POSITIVE_INFINITY) + this.#waste.afterMs;
    return nowMs >= Math.max(dueMs, this.#pausedUntilMs);
  }

  #isMostlyUnused({ usedBytes, unusedBytes }: Usage): boolean {
    return unusedBytes > Math.max(usedBytes, this.#waste.bytesMin);
  }

  /** The disk usage of the log, the states and the snapshots. */
  #usages(): readonly Usage[] {
    const { all } = this.#groups;
    return [
      this.#logUsage(),
      together(all.map(stateUsage)),
      together(all.map(({ snapshots }) => snapshots.usage)),
    ];
  }

  #logUsage(): Usage {
    const { storage } = this.#context;
    return { usedBytes: storage.logBytes(), unusedBytes: storage.logSpareBytes() };
  }

  *#run(round: Round): Steps {
    const { clock, log } = this.#context;
    const startMs = clock.nowMs();
    const before = this.#trouble;
    this.#phase = "preparing";
    if (round.isRequested) yield* this.#catchUp();
    let unusedBytes = 0;
    // The space reclaimed from one file may be enough for a trim, or for the copy of another file.
    for (let pass = 0; pass < KINDS_OF_FILES; pass++) {
      const { defragmented } = round;
      for (const group of this.#groups.all) yield* this.#trim(round, group);
      unusedBytes = Math.max(unusedBytes, this.unusedBytes);
      yield* this.#defragmentAll(round);
      if (this.#trouble.neededBytes === 0 || round.defragmented === defragmented) break;
    }
    this.turns.release();
    const tookMs = clock.nowMs() - startMs;
    const { neededBytes, isDamaged } = this.#trouble;
    if (round.defragmented > 0)
      log("info", "files_shrunk", { unused_bytes: unusedBytes, ms: Math.round(tookMs) });
    if (neededBytes > 0 && before.neededBytes === 0)
      log("warning", "shrink_without_room", { needed_bytes: neededBytes });
    if (isDamaged && !before.isDamaged) log("warning", "shrink_found_damage", {});
    if (!round.isRequested) this.#pausedUntilMs = clock.nowMs() + PAUSE_FACTOR * tookMs + this.#waste.afterMs;
    this.#wastefulSinceMs = undefined;
    this.#phase = "idle";
    this.#rounds++;
    if (!this.#isRequested) for (const onIdle of this.#onIdle.splice(0)) onIdle();
  }

  /** Waits for a linearizable read in each group, because the operator may just have compacted at another node. */
  *#catchUp(): Steps {
    const unanswered = new Set(this.#groups.all);
    for (const group of unanswered)
      this.#groups
        .wake(group.id)
        ?.queries.read({ link: OWN_LINK, id: 0, onAnswer: () => unanswered.delete(group) }, BARRIER);
    for (const group of unanswered) yield* this.#while(group, () => unanswered.has(group));
  }

  /** Waits until all currently chosen slots are flushed, and the history they compacted is deleted from disk. */
  *#trim(round: Round, group: Group): Steps {
    const { state, reclaimer, consensus } = group;
    const { chosen } = consensus.view;
    yield* this.#while(group, () => {
      const { needed, damaged } = consensus.view;
      return (
        state.applied < chosen &&
        !state.isLost &&
        !this.#isHeld(group) &&
        needed === undefined &&
        damaged === 0
      );
    });
    const [applied, { compacted }] = [state.applied, state.machine];
    if (round.isRequested) state.skipPausesTo(applied);
    yield* this.#while(group, () => {
      state.hurryTo(applied);
      const isTrimming = !reclaimer.isTrimmedTo(compacted) && !state.space.isTrimWaiting;
      return !state.isLost && !this.#isHeld(group) && (state.durable < applied || isTrimming);
    });
  }

  *#defragmentAll(round: Round): Steps {
    this.#trouble = { neededBytes: 0, isDamaged: false, isLimited: false };
    for (const group of this.#groups.all)
      if (group.state.space.isTrimWaiting || this.#isHeld(group))
        this.#note(round, "no-space", group.state.bytes);
    for (const group of this.#groups.all) yield* this.#defragmentSnapshot(round, group, group.state.durable);
    yield* this.#defragmentLog(round);
    for (const group of this.#groups.all) yield* this.#defragmentState(round, group);
  }

  *#defragmentSnapshot(round: Round, group: Group, watermark: Slot): Steps {
    const { snapshots } = group;
    if (round.isRequested) snapshots.dropUnused(0);
    if (snapshots.isWorthRenewing(round.isRequested ? watermark : undefined)) {
      yield* this.#takeTurn();
      snapshots.renew();
      yield* this.#while(group, () => {
        this.#copy = snapshots.written;
        return snapshots.isRenewing;
      });
      this.#note(round, snapshots.renewalOutcome, snapshots.written.totalBytes);
    }
    yield* this.#while(group, () => snapshots.isRemoving);
  }

  *#defragmentLog(round: Round): Steps {
    const { storage, marks, vouching } = this.#context;
    yield* this.#truncate();
    // At startup, only the file's inode reveals that the directory is a copy.
    if (!vouching.mayVote) return;
    const usage = (): Usage => this.#logUsage();
    const outcome = yield* this.#copyFile(round, usage, (hooks) => storage.defragmentLog(hooks));
    if (outcome === "defragmented") marks?.acceptCopy();
  }

  /** Waits until the logs are fully truncated and the truncated rows are deleted. */
  *#truncate(): Steps {
    for (const group of this.#groups.all) {
      // Under load the log keeps advancing, so only the slots that are in the state now count.
      const { durable } = group.state;
      while (group.consensus.view.firstKept < durable && this.#groups.wake(group.id)?.truncateLog()) yield;
    }
    for (const group of this.#groups.all) {
      const { firstKept } = group.consensus.view;
      while (this.#isHere(group) && !this.#context.storage.sweepLog(group.id, firstKept)) yield;
    }
  }

  *#defragmentState(round: Round, group: Group): Steps {
    const { snapshots, state } = group;
    if (!this.#isWorthCopying(round, stateUsage(group))) return;
    yield* this.#takeTurn();
    yield* this.#while(group, () => snapshots.isWriting);
    if (!this.#isHere(group) || !snapshots.canDefragmentState) return;
    const begin = (hooks: DefragmentHooks): void => snapshots.defragmentState(hooks);
    const outcome = yield* this.#copyFile(round, () => stateUsage(group), begin, group);
    if (outcome === "damaged") state.scrub?.hurry();
  }

  /** Undefined if the file is not worth defragmenting, or its group was removed from this node. */
  *#copyFile(
    round: Round,
    usage: () => Usage,
    begin: (hooks: DefragmentHooks) => void,
    group?: Group,
  ): Steps<DefragmentOutcome | undefined> {
    const fits = (bytes: number): boolean => this.#context.space.canSpare(bytes, group ? "data" : "log");
    if (!this.#isWorthCopying(round, usage())) return undefined;
    yield* this.#takeTurn();
    const copy = { copiedBytes: 0, totalBytes: usage().usedBytes };
    this.#copy = copy;
    let outcome: DefragmentOutcome | undefined = fits(copy.totalBytes) ? undefined : "no-space";
    if (outcome === undefined)
      begin({
        fits,
        onCopied: (bytes) => {
          copy.copiedBytes += bytes;
        },
        done: (ended) => {
          outcome = ended;
        },
      });
    while (outcome === undefined && (group === undefined || this.#isHere(group))) yield;
    this.#note(round, outcome, copy.totalBytes);
    return outcome;
  }

  #isWorthCopying({ isRequested }: Round, { usedBytes, unusedBytes }: Usage): boolean {
    const least = REQUESTED_PART * this.#waste.bytesMin;
    return unusedBytes > Math.max(least, isRequested ? REQUESTED_PART * usedBytes : usedBytes);
  }

  #note(round: Round, outcome: DefragmentOutcome | undefined, bytes: number): void {
    const neededBytes = Math.ceil(bytes + (this.#context.space.seen?.reserveBytes ?? 0));
    if (outcome === "defragmented") round.defragmented++;
    if (outcome === "damaged") this.#trouble.isDamaged = true;
    if (outcome === "limited") this.#trouble.isLimited = true;
    if (outcome === "no-space") this.#trouble.neededBytes = Math.max(this.#trouble.neededBytes, neededBytes);
    this.#copy = { copiedBytes: 0, totalBytes: 0 };
  }

  *#takeTurn(): Steps {
    while (!this.turns.claim()) {
      this.#phase = "waiting";
      yield;
    }
    this.#phase = "copying";
  }

  /** Keeps the group awake meanwhile, because a quiescent one gets no ticks. */
  *#while(group: Group, goesOn: () => boolean): Steps {
    while (this.#isHere(group) && goesOn()) {
      this.#groups.wake(group.id);
      yield;
    }
  }

  /** Whether the disk is too full for the group's next flush. Waiting for that would never end. */
  #isHeld({ id }: Group): boolean {
    return this.#context.space.callsFor("hold-state", id);
  }

  #isHere(group: Group): boolean {
    return this.#groups.all.includes(group);
  }
}

function stateUsage({ state }: Group): Usage {
  return { usedBytes: state.bytes, unusedBytes: state.space.spareBytes };
}

function together(usages: readonly Usage[]): Usage {
  return {
    usedBytes: usages.reduce((sum, { usedBytes }) => sum + usedBytes, 0),
    unusedBytes: usages.reduce((sum, { unusedBytes }) => sum + unusedBytes, 0),
  };
}

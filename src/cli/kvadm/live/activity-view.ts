import { showDuration } from "../../../system/text/duration.ts";
import { type Activity, activityOf } from "../../../tools/monitor/activity.ts";
import type { GroupPoll } from "../../../tools/monitor/group-poll.ts";
import { type GroupRates, groupRates, groupTable } from "../../../tools/monitor/group-table.ts";
import type { PolledMember } from "../../../tools/monitor/poll.ts";
import { activityText, COLUMN_HELP, SORT_TITLES } from "./activity-table.ts";
import type { LiveSubject } from "./live-view.ts";

/** Refresh intervals selectable with `+` and `-`. */
const PERIODS_MS: readonly number[] = [500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000];

const HELP = `s, right   sort by the next column (marked *); after the last column, sort by name
left       sort by the previous column
+ -        refresh less often, more often
?          show or hide this help

Metrics cover the time between two samples; - means unknown.
A request is counted at the node that received it.

${COLUMN_HELP}`;

type PollGroups = (members: readonly PolledMember[]) => Promise<GroupPoll | undefined>;

interface GroupActivity {
  readonly poll: GroupPoll;
  readonly rates: GroupRates;
  readonly atMs: number;
}

/** The live view of `kvadm top`: the members' activity between consecutive samples. */
export class ActivityView implements LiveSubject {
  readonly #poll: () => Promise<readonly PolledMember[]>;
  readonly #pollGroups: PollGroups | undefined;
  #groups: GroupActivity | undefined;
  #periodMs: number;
  #seen: readonly PolledMember[] = [];
  #activity: Activity | undefined;
  #sortedBy = 0;
  #page: "activity" | "help" = "activity";

  constructor(poll: () => Promise<readonly PolledMember[]>, periodMs: number, pollGroups?: PollGroups) {
    this.#pollGroups = pollGroups;
    this.#poll = poll;
    this.#periodMs = periodMs;
  }

  get periodMs(): number {
    return this.#periodMs;
  }

  get keys(): string {
    return `s sort  + - every ${showDuration(this.#periodMs)}  ? help`;
  }

  /** The latest activity. Undefined before the first sample. */
  get activity(): Activity | undefined {
    return this.#activity;
  }

  /** The latest per-group activity. Undefined in a cluster that has only the root group. */
  get groups(): GroupActivity | undefined {
    return this.#groups;
  }

  async look(): Promise<void> {
    const members = await this.#poll();
    this.#activity = activityOf(this.#seen, members);
    this.#seen = members;
    const [before, atMs] = [this.#groups, performance.now()];
    const poll = await this.#pollGroups?.(members);
    const rates = before && poll && groupRates(before.poll, poll, atMs - before.atMs);
    this.#groups = poll && { poll, rates: rates ?? new Map(), atMs };
  }

  text(columns: number): string {
    if (this.#page === "help") return HELP;
    if (this.#activity === undefined) return "";
    const nodes = activityText(this.#activity, { columns, sortedBy: SORT_TITLES[this.#sortedBy] ?? "" });
    const groups = this.#groups;
    return groups === undefined ? nodes : `${nodes}\n${groupTable(groups.poll, columns, groups.rates)}`;
  }

  onKey(key: string): void {
    switch (key) {
      case "?":
        this.#page = this.#page === "help" ? "activity" : "help";
        break;
      case "s":
      case "right":
        this.#sortBy(1);
        break;
      case "left":
        this.#sortBy(-1);
        break;
      case "+":
        this.#periodMs = PERIODS_MS.find((ms) => ms > this.#periodMs) ?? this.#periodMs;
        break;
      case "-":
        this.#periodMs = PERIODS_MS.findLast((ms) => ms < this.#periodMs) ?? this.#periodMs;
        break;
    }
  }

  #sortBy(step: number): void {
    this.#sortedBy = (this.#sortedBy + step + SORT_TITLES.length) % SORT_TITLES.length;
  }
}

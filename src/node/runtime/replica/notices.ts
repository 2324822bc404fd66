import {
  type Ballot,
  formatBallot,
  type NodeId,
  nodeId,
  ROOT_GROUP,
  type Slot,
} from "../../../core/base/ids.ts";
import type { Notice } from "../../../core/paxos/effects.ts";
import type { Fitness } from "../../../core/paxos/fitness.ts";
import type { LeadMove } from "../../../core/wire/members/leading-codec.ts";
import type { GroupBase } from "./context.ts";

/** A leader logs the first two as it begins a leadership transfer. Every member logs the last when one has succeeded. */
export type PlacementNotice = { readonly target: NodeId } & (
  | { readonly kind: "steps-aside"; readonly ballot: Ballot; readonly fitness: Fitness }
  | { readonly kind: "slow-disk"; readonly ballot: Ballot; readonly writeAgeMs: number }
  | {
      readonly kind: "lead-moved";
      readonly former: NodeId;
      readonly reason: LeadMove["reason"];
      readonly cause?: LeadMove["cause"];
      readonly writeMs?: number;
      readonly expectedMs?: number;
      readonly reverted?: boolean;
    }
);

export type FetchNotice =
  | { readonly kind: "snapshot-needed"; readonly least: Slot }
  | {
      readonly kind: "snapshot-fetching";
      readonly source: NodeId;
      readonly bytes: number;
      readonly percent: number;
    }
  | { readonly kind: "snapshot-damaged"; readonly source: NodeId }
  | { readonly kind: "snapshot-installed"; readonly watermark: Slot };

type Context = Pick<GroupBase, "alarms" | "counters" | "group" | "log" | "measures" | "roster">;

/** Counts and logs protocol events. */
export class Notices {
  readonly #context: Context;
  /** The last ballot of each kind of notice that marks an election. */
  readonly #elected = new Map<"became-leader" | "serving", Ballot>();

  constructor(context: Context) {
    this.#context = context;
  }

  add(notice: Notice | FetchNotice | PlacementNotice): void {
    if (notice.kind === "became-leader" || notice.kind === "serving") {
      // After each membership change the leader repeats phase 1 at the same ballot. This is not an election.
      if (this.#elected.get(notice.kind) === notice.ballot) return;
      this.#elected.set(notice.kind, notice.ballot);
    }
    const { group, log, alarms, counters, measures } = this.#context;
    const isHome = group === ROOT_GROUP;
    // Alerts count the root group's elections, so those of other groups have names of their own.
    const event = (isHome ? "" : "group_") + notice.kind.replaceAll("-", "_");
    counters.add(event);
    if (isHome && (notice.kind === "following" || notice.kind === "serving")) measures.onLeader();
    if (isHome && notice.kind === "lead-moved" && notice.reason !== "speed" && notice.reason !== "unfit")
      measures.onWantedLeader();
    if (notice.kind === "alarm") return alarms.raise("ballot_jump", this.#named(notice.text), notice.text);
    log(
      notice.kind === "slow-disk" || notice.kind === "snapshot-damaged" ? "warning" : "info",
      event,
      this.#fieldsOf(notice),
    );
  }

  /** The protocol refers to members by id, such as `n2`, but operators need names. */
  #named(text: string): string {
    return text.replace(/^n(\d+)(?= )/, (_, id) => this.#context.roster.nameOf(nodeId(Number(id))));
  }

  #fieldsOf({
    kind: _,
    ...rest
  }: Notice | FetchNotice | PlacementNotice): Readonly<Record<string, string | number>> {
    const { roster, group } = this.#context;
    const fields: Record<string, string | number> = group === ROOT_GROUP ? {} : { group };
    for (const [name, value] of Object.entries(rest)) {
      if (name === "ballot") fields[name] = formatBallot(value);
      else if (name === "leader" || name === "source" || name === "member")
        fields[name] = roster.nameOf(value);
      else if (name === "target") fields["to"] = roster.nameOf(value);
      else if (name === "writeAgeMs") fields["write_age"] = `${Math.round(value)} ms`;
      else if (name === "former") fields["from"] = roster.nameOf(value);
      else if (name === "writeMs" || name === "expectedMs")
        fields[name.replace("Ms", "_ms")] = Math.ceil(value);
      else if (name === "reason") fields[name] = this.#named(value);
      else fields[name] = value;
    }
    return fields;
  }
}

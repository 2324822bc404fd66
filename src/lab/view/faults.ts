import type { EventLine } from "../../node/recorder/trace-line.ts";
import type { NodeState } from "../debugger/execution.ts";
import type { ViewEntry } from "./entries.ts";

const STATUSES = new Map<string, NodeState["status"]>([
  ["started", "running"],
  ["resumed", "running"],
  ["pause", "paused"],
  ["pause-client", "paused"],
  ["suspend", "paused"],
  ["pause-leader", "paused"],
  ["leap", "paused"],
  ["silent", "silent"],
  ["down", "down"],
  ["killed", "down"],
  ["stopped", "down"],
]);

/** The fault types that have no end event. */
const MOMENTARY =
  /^(?:killed:|damaged|disk-)|-disk$|^(?:power-cut|old-copy|fatal|stopping|retired|dropped|uncaptured)$/;

/** The status of a process after an event; undefined when the event does not change it. */
export function statusAfter({ kind }: EventLine): NodeState["status"] | undefined {
  return STATUSES.get(kind);
}

export function isFault(event: EventLine): boolean {
  return isLasting(event) || ["new-port", "lost-messages"].includes(event.kind) || MOMENTARY.test(event.kind);
}

function isLasting(event: EventLine): boolean {
  if (event.who === "net") return event.kind !== "healed";
  return event.kind === "silent-acceptor" || (statusAfter(event) ?? "running") !== "running";
}

interface Fault {
  readonly event: EventLine;
  readonly moment: number;
  /** The event that ended the fault; infinite while the fault is active. */
  until: number;
}

/** Tracks the ongoing faults of an execution: stopped processes and network faults. */
export class Faults {
  readonly all: Fault[] = [];
  #open: Fault[] = [];

  /** Call for each entry in order. Returns the events of the faults that it ends. */
  add(entry: ViewEntry, moment: number): readonly number[] {
    const ended = this.#open.filter(({ event }) => ends(entry, event));
    for (const fault of ended) fault.until = moment;
    this.#open = this.#open.filter(({ until }) => until > moment);
    if (entry.line.type === "event" && isLasting(entry.line)) {
      const fault = { event: entry.line, moment, until: Number.POSITIVE_INFINITY };
      this.all.push(fault);
      this.#open.push(fault);
    }
    return ended.map((fault) => fault.moment);
  }

  /**
   * The faults that separated `node` from `peer` at any time after event `since`, oldest first. Without a peer, any
   * other node counts.
   */
  between(node: string, peer: string | undefined, since: number): readonly number[] {
    return this.all
      .filter(({ event, until }) => until > since && separates(event, node, peer))
      .map(({ moment }) => moment);
  }
}

function ends({ who, line }: ViewEntry, fault: EventLine): boolean {
  if (fault.kind === "silent" || fault.kind === "killed") return who === fault.who;
  if (line.type === "step") return false;
  if (who === "lab" && line.kind === "heal") return statusAfter(fault) !== "down";
  if (who !== fault.who) return false;
  if (fault.kind === "silent-acceptor") return line.kind === "acceptor-returns";
  return who === "net" || statusAfter(line) !== undefined;
}

function separates({ who, kind, detail }: EventLine, node: string, peer: string | undefined): boolean {
  if (["killed", "pause-client", "cut-clients"].includes(kind)) return false;
  if (who !== "net") return peer === undefined || who === node || who === peer;
  const hasBoth = (names: readonly string[]): boolean => names.includes(node) && names.includes(peer ?? node);
  if (detail.includes(" > ")) return hasBoth(detail.split(" > "));
  return (
    peer === undefined ||
    kind === "last-holder" ||
    !detail.split(" | ").some((side) => hasBoth(side.split(" ")))
  );
}

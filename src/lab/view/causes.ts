import { append } from "../../core/base/lists.ts";
import type { EventLine, JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import type { Cause } from "../debugger/execution.ts";
import { fieldText, items, part, texts } from "../report/record-fields.ts";
import type { Departure, NameOf, ViewEntry } from "./entries.ts";
import { type Faults, isFault, statusAfter } from "./faults.ts";

/** The maximum number of faults listed as causes of one event. */
const FAULTS_MAX = 3;

/** The entries of one process that may cause later ones. */
interface Memory {
  /** The last message from its leader, and the first drop event after it. */
  heard?: { readonly entry: ViewEntry; readonly leader: string; lost?: number } | undefined;
  started?: ViewEntry;
  timedOut?: ViewEntry;
  /** The entry at which the node last became candidate or leader. */
  rose?: ViewEntry;
  steppedDown?: ViewEntry;
  /** The entry that started a leadership transfer. The message is sent once the successor has caught up. */
  yielded?: ViewEntry | undefined;
  /** The last step that chose slots or confirmed a read index. */
  decided?: ViewEntry;
  /** The last payload that arrived. */
  received?: ViewEntry;
  fault?: ViewEntry;
  /** Requests that arrived, by link and number, and by request id. */
  readonly requests: Map<string, ViewEntry>;
  /** Responses that count toward a quorum, by kind, ballot and slot. */
  readonly votes: Map<string, ViewEntry[]>;
}

export interface CausesOptions {
  readonly nameOf: NameOf;
  readonly faults: Faults;
  /** The event index of each entry so far. */
  readonly moments: ReadonlyMap<ViewEntry, number>;
}

/**
 * Finds the causes of each entry. Messages, writes and votes are certain causes. A timeout or a loss has no
 * recorded cause, so the faults that were in effect are named as likely ones.
 */
export class Causes {
  readonly #options: CausesOptions;
  readonly #memories = new Map<string, Memory>();
  #lastActive: ViewEntry | undefined;

  constructor(options: CausesOptions) {
    this.#options = options;
  }

  /** Call for each entry in order, with the send event of the message that it receives. */
  of(entry: ViewEntry, source: Departure | undefined): readonly Cause[] {
    const { line, payload } = entry;
    const sent = source === undefined ? [] : this.#ofMessage(source);
    if (line.type === "event" && payload === undefined) return this.#ofEvent(entry, line);
    this.#lastActive = entry;
    if (line.type === "event") return [...sent, ...this.#ofPayload(entry, payload ?? {})];
    const causes = [
      ...this.#handOver(entry, line),
      ...(source === undefined ? this.#ofInput(entry, line) : sent),
      ...this.#quorum(line),
    ];
    this.#remember(entry, line);
    return causes;
  }

  ofLoss(departure: Departure, moment: number): readonly Cause[] {
    const { left, to = "" } = departure;
    const { heard } = this.#memory(to);
    if (heard?.leader === left.who) heard.lost ??= moment;
    return [...this.#faults(left.who, to, left), ...this.#ofMessage(departure)];
  }

  /** The receive event of a reply's request. */
  requestOf({ who, payload, arrival }: ViewEntry): ViewEntry | undefined {
    const isReply = payload?.["kind"] === "reply" && arrival === undefined;
    return isReply ? this.#memory(who).requests.get(callOf(payload)) : undefined;
  }

  #ofMessage({ made, left, message }: Departure): readonly Cause[] {
    const kind = fieldText(message, "kind");
    const disk = left === made ? undefined : left;
    return [...this.#cause(made, `sent the ${kind}`), ...this.#cause(disk, `released the ${kind}`)];
  }

  #ofInput(entry: ViewEntry, step: StepLine): readonly Cause[] {
    const { received, requests, rose, timedOut, fault, decided } = this.#memory(entry.who);
    const asked = this.#cause(inIterationOf(entry, received), "asked for it");
    switch (step.input["kind"]) {
      case "tick":
      case "refused":
        return this.#ofTick(entry, step);
      case "durable":
        return entry.written.toReversed().flatMap((write) => this.#cause(write, "began the write"));
      case "propose": {
        const batched = texts(step.input, "requests").flatMap((id) =>
          this.#cause(requests.get(id) ?? this.#requestElsewhere(id), "asked for it"),
        );
        return batched.length > 0 ? batched : this.#cause(rose, "made it leader");
      }
      case "received":
        return part(step.input, "message")["kind"] === "pre-vote-reply"
          ? this.#cause(timedOut, "sent the pre-vote")
          : [];
      case "change":
        return asked.length > 0 ? asked : this.#cause(rose, "made it leader");
      case "lease":
        return this.#cause(inIterationOf(entry, decided), "learned the setting");
      case "hand-over":
        return fault?.line.type === "event" && fault.line.kind === "stopping"
          ? this.#cause(fault, "triggered the transfer")
          : asked;
      default:
        return asked;
    }
  }

  /** A capture records a forwarded request only on the node that the client contacted. */
  #requestElsewhere(id: string): ViewEntry | undefined {
    return [...this.#memories.values()].find(({ requests }) => requests.has(id))?.requests.get(id);
  }

  #ofTick(entry: ViewEntry, step: StepLine): readonly Cause[] {
    const { who } = entry;
    const { heard, rose, started, steppedDown } = this.#memory(who);
    if (hasNotice(step, "stepped-down")) return this.#faults(who, undefined, entry);
    if (step.view["role"] !== "follower") return this.#cause(rose, `made it ${fieldText(step.view, "role")}`);
    if (step.view["leader"] !== 0) return this.#cause(heard?.entry, "last heard from its leader");
    if (heard === undefined) return this.#cause(steppedDown ?? started, "no leader contact since");
    const resigned = this.#memory(heard.leader).steppedDown;
    const hasResigned = (resigned?.at ?? -1) >= heard.entry.at;
    const missed = heard.lost === undefined ? [] : [{ moment: heard.lost, reason: "first missed message" }];
    const asEnd = (cause: Cause): Cause => ({ ...cause, endsChain: true });
    return [
      ...this.#faults(who, heard.leader, heard.entry),
      ...missed.map(asEnd),
      ...this.#cause(hasResigned ? resigned : undefined, "its leader stepped down"),
      ...this.#cause(heard.entry, `last heard from ${heard.leader}`).map(asEnd),
    ];
  }

  #handOver(entry: ViewEntry, step: StepLine): readonly Cause[] {
    const memory = this.#memory(entry.who);
    if (hasNotice(step, "became-leader")) memory.yielded = undefined;
    if (step.input["kind"] === "hand-over") memory.yielded = entry;
    const isSent = entry.departures.some(({ message }) => message["kind"] === "hand-over");
    return isSent && memory.yielded !== entry
      ? this.#cause(memory.yielded, "began the leadership transfer")
      : [];
  }

  /** The earlier responses that form a quorum with this step. */
  #quorum(step: StepLine): readonly Cause[] {
    const { votes } = this.#memory(step.node);
    const ballot = fieldText(step.view, "ballot");
    const subjects = items(step.effects, "chosen").map(
      (chosen) => `accepted ${ballot} ${fieldText(chosen, "slot")}`,
    );
    if (hasNotice(step, "became-leader")) subjects.push(`promise ${ballot}`);
    if (hasNotice(step, "became-candidate")) subjects.push(`pre-vote-reply ${ballot}`);
    const voters = new Set(subjects.flatMap((subject) => votes.get(subject) ?? []));
    for (const subject of subjects) votes.delete(subject);
    return [...voters].flatMap((vote) => this.#cause(vote, "counted towards the quorum"));
  }

  #remember(entry: ViewEntry, step: StepLine): void {
    const memory = this.#memory(entry.who);
    const { input, effects, view } = step;
    if (input["kind"] === "received" && input["from"] === view["leader"]) {
      memory.heard = { entry, leader: this.#options.nameOf(fieldText(input, "from")) };
    }
    if (hasNotice(step, "became-leader")) memory.heard = undefined;
    if (hasNotice(step, "became-candidate") || hasNotice(step, "became-leader")) memory.rose = entry;
    if (hasNotice(step, "stepped-down")) memory.steppedDown = entry;
    if (effects["chosen"] !== undefined || effects["reads"] !== undefined) memory.decided = entry;
    if (isTimeOut(entry)) {
      memory.timedOut = entry;
      memory.votes.clear();
    }
    for (const subject of votesIn(part(input, "message"))) append(memory.votes, subject, entry);
  }

  #ofPayload(entry: ViewEntry, payload: JsonObject): readonly Cause[] {
    const memory = this.#memory(entry.who);
    const ids = texts(payload, "requests");
    if (entry.arrival !== undefined) {
      memory.received = entry;
      if (payload["kind"] === "request")
        for (const id of [callOf(payload), ...ids]) memory.requests.set(id, entry);
      return [];
    }
    if (payload["kind"] === "request")
      return ids.flatMap((id) => this.#cause(memory.requests.get(id), "is passed on"));
    const request = this.requestOf(entry);
    // A real node's iteration takes time, so a capture records which replies waited for the protocol.
    const hasWaited = payload["isDecided"] === true && (memory.decided?.at ?? 0) > (request ?? entry).at;
    const trigger = hasWaited
      ? memory.decided
      : (inIterationOf(entry, memory.decided) ?? inIterationOf(entry, memory.received));
    return [
      ...this.#cause(trigger === request ? undefined : trigger, "allowed the answer"),
      ...this.#cause(request, "asked for it"),
    ];
  }

  #ofEvent(entry: ViewEntry, event: EventLine): readonly Cause[] {
    if (event.kind === "violation") return this.#cause(this.#lastActive, "last event before the check");
    const memory = this.#memory(entry.who);
    const { fault } = memory;
    if (event.kind === "started") {
      this.#memories.delete(entry.who);
      this.#memory(entry.who).started = entry;
    }
    // A power failure is recorded after its process exits.
    if (isFault(event) && event.kind !== "power-cut") memory.fault = entry;
    return statusAfter(event) === "down" ? this.#cause(inIterationOf(entry, fault), "ended the process") : [];
  }

  #faults(node: string, peer: string | undefined, since: ViewEntry): readonly Cause[] {
    const { faults, moments } = this.#options;
    // A pause ends just before the step that detects it.
    const found = faults.between(node, peer, (moments.get(since) ?? 0) - (peer === undefined ? 2 : 0));
    const reason = `likely cut ${node} off from ${peer ?? "the others"}`;
    return found.slice(0, FAULTS_MAX).map((moment) => ({ moment, reason }));
  }

  #cause(entry: ViewEntry | undefined, reason: string): readonly Cause[] {
    const moment = entry && this.#options.moments.get(entry);
    return moment === undefined ? [] : [{ moment, reason }];
  }

  #memory(who: string): Memory {
    return this.#memories.getOrInsertComputed(who, () => ({ requests: new Map(), votes: new Map() }));
  }
}

export function hasNotice({ effects }: StepLine, kind: string): boolean {
  return items(effects, "notices").some((notice) => notice["kind"] === kind);
}

/** Whether the node's election timeout expired at this entry. */
export function isTimeOut({ line, departures }: ViewEntry): boolean {
  return (
    line.type === "step" &&
    line.input["kind"] === "tick" &&
    departures.some(({ message }) => message["kind"] === "pre-vote")
  );
}

/** Returns `earlier` if it belongs to the same iteration of a simulated process, during which time stands still. */
function inIterationOf(entry: ViewEntry, earlier: ViewEntry | undefined): ViewEntry | undefined {
  return earlier?.at === entry.at ? earlier : undefined;
}

function callOf(payload: JsonObject): string {
  return `${fieldText(payload, "link")}/${fieldText(payload, "id")}`;
}

function votesIn(message: JsonObject): readonly string[] {
  const kind = fieldText(message, "kind");
  const subject = `${kind} ${fieldText(message, "ballot")}`;
  if (kind === "accepted") return texts(message, "slots").map((slot) => `${subject} ${slot}`);
  return kind === "promise" || (kind === "pre-vote-reply" && message["granted"] === true) ? [subject] : [];
}

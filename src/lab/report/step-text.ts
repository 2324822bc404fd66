import type { JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import { messageText, slotsText } from "./message-text.ts";
import { fieldText, items, part, texts } from "./record-fields.ts";
import { valueText } from "./value-text.ts";

/** Routine messages that members exchange continuously. */
export const CHATTER: ReadonlySet<string> = new Set(["heartbeat", "heartbeat-ack"]);
/** The state fields whose changes appear in the transcript. */
const WATCHED = ["role", "serving", "leader", "damaged"] as const;

/** A human-readable description of a step. */
export interface StepDescription {
  readonly input: string;
  /** Effects and state changes, excluding heartbeats. */
  readonly effects: readonly string[];
  /** Whether the transcript omits the step. */
  readonly isQuiet: boolean;
}

/** Describes the steps of one node in short lines. It remembers the last state, to report only changes. */
export class StepText {
  readonly #nameOf: (node: string) => string;
  #view: JsonObject | undefined;
  /** The sequence number of the last awaited write. */
  #awaited: number | undefined;

  /** `nameOf` maps a member id to its name. */
  constructor(nameOf: (node: string) => string) {
    this.#nameOf = nameOf;
  }

  /** Called when the process exits. The next step belongs to a new process. */
  forget(): void {
    this.#view = undefined;
    this.#awaited = undefined;
  }

  tell(step: StepLine): StepDescription {
    const isEventful = this.#isEventful(step.input);
    const changes = this.#changes(step);
    const effects = this.#effectLines(step.effects);
    const slot = step.effects["proposed"] === undefined ? "" : ` as #${fieldText(step.effects, "proposed")}`;
    const input = this.#inputText(step.input) + slot;
    this.#view = step.view;
    const isQuiet = !isEventful && changes.length + effects.length === 0;
    return { input, effects: [...effects, ...changes], isQuiet };
  }

  /** Whether the input is shown even if it has no effects. */
  #isEventful(input: JsonObject): boolean {
    switch (input["kind"]) {
      case "tick":
      case "state-durable":
        return false;
      case "durable": {
        const isAwaited = this.#awaited !== undefined && Number(input["writeSequence"]) >= this.#awaited;
        if (isAwaited) this.#awaited = undefined;
        return isAwaited;
      }
      case "received":
        return !isChatter(input);
      default:
        return true;
    }
  }

  #inputText(input: JsonObject): string {
    const field = (name: string): string => fieldText(input, name);
    switch (input["kind"]) {
      case "received":
        return `← ${this.#nameOf(field("from"))} ${messageText(part(input, "message"))}`;
      case "propose":
        return `propose ${valueText({ kind: "batch", bytes: part(input, "bytes") })}`;
      case "durable":
        return `on disk: write ${field("writeSequence")}`;
      case "read":
        return `read r${field("id")}`;
      case "fitness":
        return `the disk is ${field("fitness")}`;
      case "state-lost":
        return "no state";
      case "install":
        return `install <${field("watermark")}`;
      case "keep-log":
        return `keep the log from ${field("from")}`;
      case "shorten-log":
        return `truncate the log to ${field("keep")}`;
      case "state-durable":
        return `state on disk <${field("watermark")}`;
      case "refused":
        return `connection refused by ${this.#nameOf(field("member"))}`;
      case "stand":
        return "asked to stand";
      case "hand-over":
        return `asked to transfer leadership${input["to"] === 0 ? "" : ` to ${this.#nameOf(field("to"))}`}`;
      default:
        return field("kind");
    }
  }

  #effectLines(effects: JsonObject): readonly string[] {
    const lines: string[] = [];
    for (const notice of items(effects, "notices")) lines.push(this.#noticeText(notice));
    for (const { to, message } of sent(effects, "messages"))
      lines.push(`→ ${this.#names(to)} ${messageText(message)}`);
    const writes = items(effects, "writes")
      .map(writeText)
      .filter((text) => text !== "");
    if (writes.length > 0) lines.push(`write ${fieldText(effects, "writeSequence")}: ${writes.join("; ")}`);
    for (const { to, message } of sent(effects, "messagesAfterWrites")) {
      lines.push(`⇢ ${this.#names(to)} ${messageText(message)}`);
    }
    if (writes.length > 0) this.#awaited = Number(effects["writeSequence"]);
    const chosen = items(effects, "chosen").map((entry) => Number(entry["slot"]));
    if (chosen.length > 0) lines.push(`chosen ${slotsText(chosen.filter(Number.isSafeInteger))}`);
    for (const read of items(effects, "reads")) {
      const index = read["index"] === undefined ? "refused" : `=${fieldText(read, "index")}`;
      lines.push(`read r${fieldText(read, "id")} ${index}`);
    }
    return lines;
  }

  #noticeText(notice: JsonObject): string {
    const ballot = fieldText(notice, "ballot");
    switch (notice["kind"]) {
      case "became-candidate":
        return `★ candidate ${ballot}`;
      case "became-leader":
        return `★ leads ${ballot}`;
      case "serving":
        return `★ serves ${ballot}`;
      case "stepped-down":
        return `★ steps down ${ballot}: ${fieldText(notice, "reason")}`;
      case "following":
        return `★ follows ${this.#nameOf(fieldText(notice, "leader"))} ${ballot}`;
      case "probe":
        return `probe ${this.#nameOf(fieldText(notice, "leader"))}`;
      case "alarm":
        return `★ ALARM ${fieldText(notice, "text")}`;
      default:
        return `★ ${fieldText(notice, "kind")}`;
    }
  }

  /** State changes not covered by a notice. */
  #changes({ view, effects }: StepLine): readonly string[] {
    const before = this.#view;
    if (before === undefined) return [`is ${this.stateText(view)}`];
    const told = new Set(items(effects, "notices").map((notice) => notice["kind"]));
    return WATCHED.flatMap((field) => {
      if (before[field] === view[field]) return [];
      switch (field) {
        case "role":
          return told.size > 0 ? [] : [`★ ${fieldText(view, "role")}`];
        case "serving":
          return view["serving"] === true || told.has("stepped-down") ? [] : ["★ stops serving"];
        case "leader":
          return view["leader"] === 0 && !told.has("stepped-down") ? ["★ no leader contact"] : [];
        default:
          return [`★ ${fieldText(view, "damaged")} damaged`];
      }
    });
  }

  /** A node's state on one line. */
  stateText(view: JsonObject): string {
    const field = (name: string): string => fieldText(view, name);
    const isFollowing = view["role"] === "follower" && view["leader"] !== 0;
    const who = isFollowing ? `follower of ${this.#nameOf(field("leader"))}` : field("role");
    const promised = view["promised"] === view["ballot"] ? "" : `, promised ${field("promised")}`;
    const damaged = view["damaged"] === 0 ? "" : `, ${field("damaged")} damaged`;
    return `${who} ${field("ballot")}${promised}, chosen <${field("chosen")}${damaged}`;
  }

  #names(to: readonly string[]): string {
    return to.map((node) => this.#nameOf(node)).join(" ");
  }
}

interface Sent {
  readonly to: string[];
  readonly message: JsonObject;
}

/** The messages sent, excluding heartbeats. Consecutive copies to different members are merged. */
function sent(effects: JsonObject, field: string): readonly Sent[] {
  const all: Sent[] = [];
  for (const envelope of items(effects, field)) {
    const message = part(envelope, "message");
    if (envelope["message"] === undefined || CHATTER.has(fieldText(message, "kind"))) continue;
    const names = [...texts(envelope, "to")];
    const last = all[all.length - 1];
    if (last !== undefined && messageText(last.message) === messageText(message)) last.to.push(...names);
    else all.push({ to: names, message });
  }
  return all;
}

/** Formats a write. Empty if redundant, since the learned watermark advances with each chosen slot. */
function writeText(write: JsonObject): string {
  switch (write["kind"]) {
    case "promised":
      return `promise ${fieldText(write, "ballot")}`;
    case "entry": {
      const entry = part(write, "entry");
      const how = entry["chosen"] === true ? "chosen" : `at ${fieldText(entry, "ballot")}`;
      return `#${fieldText(entry, "slot")} ${how}`;
    }
    case "learned":
      return "";
    case "install":
      return `install <${fieldText(write, "watermark")}`;
    case "truncate":
      return `drop <${fieldText(write, "below")}`;
    default:
      return fieldText(write, "kind");
  }
}

/** Whether a step's input is a heartbeat or a heartbeat response. */
export function isChatter(input: JsonObject): boolean {
  return CHATTER.has(fieldText(part(input, "message"), "kind"));
}

import type { GroupId } from "../../../core/base/ids.ts";
import { HOME_GROUP } from "../../../core/base/ids.ts";
import type { Log } from "../log.ts";

/** Alarms that are remembered at once; beyond it all are forgotten. */
const ALARMS_MAX = 32;

/** Problems for an operator: each is logged when it is raised, and shown by `status` until it is cleared. */
export class Alarms {
  readonly #log: Log;
  /** A later alarm about the same subject replaces the earlier one. */
  readonly #bySubject = new Map<string, string>();

  constructor(log: Log) {
    this.#log = log;
  }

  get texts(): readonly string[] {
    return [...this.#bySubject.values()];
  }

  raise(subject: string, text: string): void {
    if (this.#bySubject.get(subject) === text) return;
    if (this.#bySubject.size >= ALARMS_MAX) this.#bySubject.clear();
    this.#bySubject.set(subject, text);
    this.#log("warning", "alarm", { text });
  }

  /** The alarms of one group. Those of a group besides home name it. */
  of(group: GroupId): Pick<Alarms, "raise" | "clear"> {
    if (group === HOME_GROUP) return this;
    const label = labelOf(group);
    return {
      raise: (subject, text) => this.raise(label + subject, label + text),
      clear: (subject) => this.clear(label + subject),
    };
  }

  /** Call when a group has left this node. */
  clearGroup(group: GroupId): void {
    for (const subject of this.#bySubject.keys()) if (subject.startsWith(labelOf(group))) this.clear(subject);
  }

  /** The problem with this subject is over. */
  clear(subject: string): void {
    this.#bySubject.delete(subject);
  }
}

function labelOf(group: GroupId): string {
  return `group ${group}: `;
}

import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { MEMBERS_MAX } from "../../../core/base/limits.ts";
import { ALARM_KINDS, type Alarm, type AlarmKind } from "../../../core/wire/alarm.ts";
import type { Log } from "../base/log.ts";

/** An unknown peer can claim any number of names. Beyond this many subjects, a group forgets its oldest alarm of that kind. */
const SUBJECTS_MAX = MEMBERS_MAX;
/** The status lists at most this many alarms per kind, so that one kind cannot crowd out the others. */
const SHOWN_MAX = 32;

/**
 * The alarms of the node or of one group. An alarm replaces the earlier one with the same kind and subject. The subject is
 * needed only where several alarms of a kind can be active at once, such as one for each other member.
 */
export interface AlarmScope {
  /** Every change to the text is logged, so avoid numbers that change frequently. */
  raise(kind: AlarmKind, text: string, subject?: string): void;
  clear(kind: AlarmKind, subject?: string): void;
}

/** This node's active alarms. Each is logged when raised, and appears in the status until cleared. */
export class Alarms implements AlarmScope {
  readonly #member: string;
  readonly #log: Log;
  /** By kind, then by group, then by subject. */
  readonly #raised = new Map<AlarmKind, Map<GroupId, Map<string, Alarm>>>();
  #shown: readonly Alarm[] | undefined;

  constructor(member: string, log: Log) {
    this.#member = member;
    this.#log = log;
  }

  /** Critical alarms come first. Returns the same array until an alarm changes. */
  get shown(): readonly Alarm[] {
    this.#shown ??= [...this.#raised.values()]
      .flatMap((groups) => shortened([...groups.values()].flatMap((subjects) => [...subjects.values()])))
      .sort((left, right) => Number(right.severity === "critical") - Number(left.severity === "critical"));
    return this.#shown;
  }

  get texts(): readonly string[] {
    return this.shown.map(({ text }) => text);
  }

  raise(kind: AlarmKind, problem: string, subject = "", group: GroupId = ROOT_GROUP): void {
    const text = group === ROOT_GROUP ? problem : `group ${group}: ${problem}`;
    const groups = this.#raised.get(kind) ?? new Map<GroupId, Map<string, Alarm>>();
    const subjects = groups.get(group) ?? new Map<string, Alarm>();
    if (subjects.get(subject)?.text === text) return;
    subjects.set(subject, { kind, member: this.#member, group, severity: ALARM_KINDS[kind], text });
    const [oldest = subject] = subjects.keys();
    if (subjects.size > SUBJECTS_MAX) subjects.delete(oldest);
    this.#raised.set(kind, groups.set(group, subjects));
    this.#shown = undefined;
    this.#log("warning", "alarm", { text, kind });
  }

  clear(kind: AlarmKind, subject = "", group: GroupId = ROOT_GROUP): void {
    if (this.#raised.get(kind)?.get(group)?.delete(subject)) this.#shown = undefined;
  }

  of(group: GroupId): AlarmScope {
    return {
      raise: (kind, text, subject) => this.raise(kind, text, subject, group),
      clear: (kind, subject) => this.clear(kind, subject, group),
    };
  }

  /** Call when a group is removed from this node. */
  clearGroup(group: GroupId): void {
    for (const groups of this.#raised.values()) groups.delete(group);
    this.#shown = undefined;
  }
}

/** Keeps the alarms of the lowest group ids, including the root group. The last reports how many are omitted. */
function shortened(alarms: readonly Alarm[]): readonly Alarm[] {
  const kept = alarms.toSorted((left, right) => left.group - right.group).slice(0, SHOWN_MAX);
  const [last, hidden] = [kept.at(-1), alarms.length - kept.length];
  if (last === undefined || hidden === 0) return kept;
  return kept.with(-1, { ...last, text: `${last.text} (the log has ${hidden} more of this kind)` });
}

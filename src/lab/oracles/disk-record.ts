import { present } from "../../core/base/assert.ts";
import { type GroupId, type NodeId, ROOT_GROUP, type Slot, slot } from "../../core/base/ids.ts";
import { equalValues } from "../../core/paxos/value.ts";
import type { InitialIdentity } from "../../node/storage/format/identity-record.ts";
import type { LogWrite, Storage } from "../../node/storage/storage.ts";
import { LogImage } from "./log-image.ts";
import { demand } from "./violation.ts";

const MARKS = ["promised", "acceptedMax", "firstKept", "learned", "digest", "end"] as const;

/**
 * The data that a member's storage has reported as durable. The other oracles treat this as the disk, so each start has
 * to find exactly this, with or without the commit that was in progress.
 */
export class DiskRecord {
  readonly identity: InitialIdentity;
  startCount = 0;
  /** The peers that this member has been in contact with. */
  readonly peers = new Set<NodeId>();
  readonly stateWatermarks = new Map<GroupId, Slot>();
  readonly #logs = new Map([[ROOT_GROUP, new LogImage()]]);
  readonly #removedLogs = new Map<GroupId, LogImage>();
  #pending: readonly LogWrite[] = [];

  constructor(identity: InitialIdentity) {
    this.identity = identity;
  }

  log(group: GroupId): LogImage {
    return present(this.#logs.get(group), "a group is added before it is used");
  }

  /** Empty before the group is added. It outlasts the group, because the member's votes may still be in flight. */
  lastLog(group: GroupId): LogImage {
    return this.#logs.get(group) ?? this.#removedLogs.get(group) ?? new LogImage();
  }

  /** The watermark of the root group's state. */
  get stateWatermark(): Slot {
    return this.stateWatermarks.get(ROOT_GROUP) ?? slot(1);
  }

  get groups(): readonly GroupId[] {
    return [...this.#logs.keys()];
  }

  /** An upper bound on the contents of the root group's log. */
  get logAtMost(): LogImage {
    const log = new LogImage(this.log(ROOT_GROUP));
    for (const write of this.#pending)
      if (write.kind === "group" && write.group === ROOT_GROUP) log.apply(write.writes);
    return log;
  }

  onAdded(group: GroupId): void {
    this.#logs.set(group, new LogImage());
  }

  onRemoving(group: GroupId): void {
    this.#removedLogs.set(group, this.lastLog(group));
    this.#logs.delete(group);
  }

  onSubmitted(writes: readonly LogWrite[]): void {
    this.#pending = writes;
  }

  onDurable(): void {
    for (const write of this.#pending) {
      if (write.kind === "peer") this.peers.add(write.peer.node);
      else this.log(write.group).apply(write.writes);
    }
    this.#pending = [];
  }

  /** Compares a new process's storage with the record. `mayBeDamaged`: its log was deliberately corrupted. */
  onOpened(name: string, storage: Storage, mayBeDamaged: boolean): void {
    if (this.#differenceTo(storage) !== undefined) this.onDurable();
    this.#pending = [];
    const difference = this.#differenceTo(storage);
    demand(difference === undefined, "I8 a start finds every durable commit", () => `${name} ${difference}`);
    this.startCount = storage.identity.startCount;
    for (const group of [ROOT_GROUP, ...storage.groups]) {
      // A crash interrupted the addition or removal of this group.
      if (!this.#logs.has(group)) this.#logs.set(group, imageOf(storage, group));
      const { damaged } = storage.recoverLog(group);
      demand(
        mayBeDamaged || damaged.length === 0,
        "a crash damages nothing",
        () => `${name} lacks the slots ${[...damaged]}`,
      );
      this.log(group).damaged.clear();
      for (const at of damaged) this.log(group).damaged.add(at);
    }
  }

  #differenceTo(storage: Storage): string | undefined {
    const peer = [...this.peers].find((id) => !storage.peers.some(({ node }) => node === id));
    if (peer !== undefined) return `has forgotten member ${peer}`;
    for (const [group, log] of this.#logs) {
      if (group !== ROOT_GROUP && !storage.groups.includes(group)) return `has lost group ${group}`;
      const difference = differenceOf(imageOf(storage, group), log);
      if (difference !== undefined) return `has ${difference} in the log of group ${group}`;
    }
    return undefined;
  }
}

function imageOf(storage: Storage, group: GroupId): LogImage {
  const image = new LogImage();
  const recovered = storage.recoverLog(group);
  for (const mark of MARKS) Object.assign(image.summary, { [mark]: recovered[mark] });
  if (recovered.membership.since > 1) image.summary.onMembership(recovered.membership);
  for (let at = recovered.firstKept; at < recovered.end; at = slot(at + 1)) {
    const entry = storage.logReader(group).read(at);
    if (entry === "damaged") image.damaged.add(at);
    else if (entry !== undefined) image.entries.set(at, entry);
  }
  return image;
}

function differenceOf(found: LogImage, written: LogImage): string | undefined {
  const mark = MARKS.find((name) => found.summary[name] !== written.summary[name]);
  if (mark !== undefined) return `${mark} ${found.summary[mark]} instead of ${written.summary[mark]}`;
  if (found.summary.membership?.since !== written.summary.membership?.since) return "another membership";
  for (let at = found.summary.firstKept; at < found.summary.end; at = slot(at + 1)) {
    const [one, other] = [found.entries.get(at), written.entries.get(at)];
    const isSame =
      one && other
        ? one.ballot === other.ballot && one.chosen === other.chosen && equalValues(one.value, other.value)
        : one === other;
    if (!isSame && !found.damaged.has(at))
      return `${one === undefined ? "nothing" : "another entry"} in slot ${at}`;
  }
  return undefined;
}

import { assert } from "../../../core/base/assert.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Effects, Envelope, Write } from "../../../core/paxos/effects.ts";
import type { LogWrite, PeerRecord } from "../../storage/storage.ts";

/** The maximum time that a non-urgent write waits to join a commit. */
const LAZY_WRITE_MS_MAX = 100;

/** The writes in one log commit, and the messages to send once it is durable. */
export interface Commit {
  readonly groups: Map<GroupId, { readonly writes: Write[]; writeSequence: number }>;
  readonly peers: PeerRecord[];
  /** Messages that must not be sent until this commit is durable. */
  readonly messages: { readonly group: GroupId; readonly envelopes: readonly Envelope[] }[];
}

interface Gathering extends Commit {
  isAwaited: boolean;
  readonly sinceMs: number;
}

/**
 * Group commit: one log commit runs at a time, and writes that arrive meanwhile, from any group, join the next one. Batches
 * grow naturally when the disk is slow, so no timer is needed.
 */
export class CommitQueue {
  readonly #clock: Pick<Clock, "nowMs">;
  #gathering: Gathering | undefined;
  #writing: Gathering | undefined;
  #completed = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /**
   * Queues the writes of one step, and the messages that must wait for them. Returns false if there are such messages
   * but no pending write; the caller then sends them at once.
   */
  add(group: GroupId, effects: Effects): boolean {
    const { writes, writeSequence, urgent, messagesAfterWrites: envelopes } = effects;
    if (writes.length > 0) {
      const gathering = this.#gather();
      const part = gathering.groups.get(group);
      if (part === undefined) gathering.groups.set(group, { writes: [...writes], writeSequence });
      else {
        assert(writeSequence > part.writeSequence, "a commit holds a group's writes in their order");
        for (const write of writes) part.writes.push(write);
        part.writeSequence = writeSequence;
      }
      if (urgent) gathering.isAwaited = true;
    }
    if (envelopes.length === 0) return true;
    // A message without a write of its own may still depend on one that is in progress.
    const before = this.#gathering ?? this.#writing;
    if (before === undefined) return false;
    before.messages.push({ group, envelopes });
    before.isAwaited = true;
    return true;
  }

  /** Writes this node's record of a member. */
  addPeer(peer: PeerRecord, isAwaited = true): void {
    const gathering = this.#gather();
    gathering.peers.push(peer);
    if (isAwaited) gathering.isAwaited = true;
  }

  /** The next commit to write. Undefined if one is in progress or none is needed yet. */
  begin(): Commit | undefined {
    const gathering = this.#gathering;
    if (gathering === undefined || this.#writing !== undefined) return undefined;
    if (!gathering.isAwaited && this.#clock.nowMs() - gathering.sinceMs < LAZY_WRITE_MS_MAX) return undefined;
    this.#gathering = undefined;
    this.#writing = gathering;
    return gathering;
  }

  /** Call when the current commit is durable. */
  end(): void {
    assert(this.#writing !== undefined, "only a commit that is under way can end");
    this.#writing = undefined;
    this.#completed++;
  }

  /** The number of commits since the start. */
  get completed(): number {
    return this.#completed;
  }

  /** Whether a commit is in progress. Writes that are only queued may be lost at any time. */
  get isWriting(): boolean {
    return this.#writing !== undefined;
  }

  /** Whether any writes are queued for the next commit. */
  get isGathering(): boolean {
    return this.#gathering !== undefined;
  }

  /** Whether this group has queued or in-flight writes. */
  holds(group: GroupId): boolean {
    return [this.#gathering, this.#writing].some((commit) => commit?.groups.has(group));
  }

  #gather(): Gathering {
    this.#gathering ??= {
      groups: new Map(),
      peers: [],
      messages: [],
      isAwaited: false,
      sinceMs: this.#clock.nowMs(),
    };
    return this.#gathering;
  }
}

/** The rows that a commit writes atomically. */
export function logWrites({ groups, peers }: Commit): readonly LogWrite[] {
  const writes: LogWrite[] = [];
  for (const [group, part] of groups) writes.push({ kind: "group", group, writes: part.writes });
  for (const peer of peers) writes.push({ kind: "peer", peer });
  return writes;
}

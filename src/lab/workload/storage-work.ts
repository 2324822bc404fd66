import { present } from "../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { CLUSTER_LATEST } from "../../core/base/cluster-version.ts";
import { BALLOT_ZERO, ballot, ROOT_GROUP, roundOf, type Slot, slot } from "../../core/base/ids.ts";
import type { Crypto, Timers } from "../../core/base/seams.ts";
import { CLIENT_BYTES, type Operation } from "../../core/kv/command.ts";
import { encodeBindings, FINGERPRINT_BYTES } from "../../core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../core/kv/key-text.ts";
import { Overlay } from "../../core/kv/memtable/overlay.ts";
import type { SlotEffects } from "../../core/kv/slot-effects.ts";
import type { Write } from "../../core/paxos/effects.ts";
import type { DefragmentHooks, Storage } from "../../node/storage/storage.ts";
import type { DiskRecord } from "../oracles/disk-record.ts";
import { StateRows } from "../oracles/state-rows.ts";
import { demand } from "../oracles/violation.ts";
import { LoneReplica } from "../shards/lone-replica.ts";
import type { SeededRandom } from "../world/seeded-random.ts";

/** Each letter is doubled, because the guarantees exclude a flipped bit that turns one key into another. */
export const KEYS: readonly Uint8Array[] = [..."abcdefghijkl"].map((letter) => textBytes(letter + letter));
/** Value sizes: too short for a reference; referenced; two log rows with overflow pages; a long row. */
const VALUE_BYTES = [8, 8, 100, 100, 100, 2500, 19_000];
/** The cluster is upgraded at this slot, so that snapshots of both kinds are made. */
const UPGRADE_SLOT = 6;
const BINDINGS = encodeBindings([{ principal: "", hash: "0".repeat(FINGERPRINT_BYTES) }]);
/** Entries target this many slots above the learned watermark, so they often overwrite each other. */
const OPEN_SLOTS = 3;
const PAUSES_MS = [0, 2, 40];

/**
 * Runs log writes, flushes, snapshots and defragmentation concurrently, as a node does. Entries are opaque to the
 * storage, so they are arbitrary bytes, and a separate state machine supplies each slot's effects.
 */
export class StorageWork {
  readonly #random: SeededRandom;
  readonly #timers: Timers;
  readonly #record: DiskRecord;
  readonly #isDamaged: () => boolean;
  readonly #replica: LoneReplica;
  readonly #slots: { readonly effects: SlotEffects; readonly before: StateRows }[] = [];
  /** How many of the four tasks are still running. Once `isEnding` is set, each stops after its current step. */
  unfinished = 0;
  isEnding = false;

  constructor(
    record: DiskRecord,
    deps: { random: SeededRandom; timers: Timers; crypto: Crypto; isDamaged(): boolean },
  ) {
    this.#isDamaged = deps.isDamaged;
    this.#random = deps.random;
    this.#timers = deps.timers;
    this.#record = record;
    this.#replica = new LoneReplica(ROOT_GROUP, deps.crypto);
  }

  /** Runs until the process exits. */
  begin(storage: Storage): void {
    [this.unfinished, this.isEnding] = [4, false];
    this.#repeat((done) =>
      storage.writeLog([{ kind: "group", group: ROOT_GROUP, writes: this.#drawWrites(storage) }], done),
    );
    this.#repeat((done) => this.#flush(storage, done));
    this.#repeat((done) => {
      const draw = this.#random.below(10);
      if (draw === 0) storage.snapshots(ROOT_GROUP).write(done);
      else if (draw === 1) storage.defragmentState(ROOT_GROUP, this.#hooks(done));
      else done();
    });
    this.#repeat((done) => (this.#random.isLucky(0.1) ? storage.defragmentLog(this.#hooks(done)) : done()));
  }

  /** Returns the expected rows of a state at this watermark. */
  rowsAt(watermark: Slot): StateRows {
    return this.#slots[watermark - 1]?.before ?? this.#replica.rows;
  }

  #repeat(step: (done: () => void) => void): void {
    if (this.isEnding) this.unfinished--;
    else this.#timers.after(this.#random.pick(PAUSES_MS), () => step(() => this.#repeat(step)));
  }

  #hooks(done: () => void): DefragmentHooks {
    const noSpaceChance = this.#random.pick([0, 0, 0.2]);
    return {
      fits: () => !this.#random.isLucky(noSpaceChance),
      onCopied: () => undefined,
      done: (outcome) => {
        const isRight = outcome !== "damaged" || this.#isDamaged();
        demand(
          isRight,
          "I19 the copy of a sound file has all of its rows",
          () => "defragmentation found corruption",
        );
        done();
      },
    };
  }

  #drawWrites(storage: Storage): Write[] {
    const { summary, entries } = this.#record.log(ROOT_GROUP);
    const promised = ballot(roundOf(summary.promised) + 1, storage.identity.node);
    const writes: Write[] = [{ kind: "promised", ballot: promised }];
    let learned = summary.learned;
    while (entries.has(learned) && this.#random.isLucky(0.7)) learned = slot(learned + 1);
    writes.push({ kind: "learned", watermark: learned, digest: summary.digest });
    for (let at = learned; at < learned + OPEN_SLOTS && this.#random.isLucky(0.6); at = slot(at + 1)) {
      const value = { kind: "batch", bytes: this.#drawValue() } as const;
      writes.push({ kind: "entry", entry: { slot: at, ballot: promised, value, chosen: false } });
    }
    // From then on, startup must rebuild a corrupted state from the snapshot.
    const covered = Math.min(
      storage.snapshots(ROOT_GROUP).latest?.watermark ?? 1,
      this.#record.stateWatermark,
    );
    return [...writes, { kind: "truncate", below: slot(covered) }];
  }

  #flush(storage: Storage, done: () => void): void {
    const state = storage.state(ROOT_GROUP);
    const from = this.#record.stateWatermark;
    const { learned } = this.#record.log(ROOT_GROUP).summary;
    if (this.#random.isLucky(0.2) && state.trim?.(done) === true) return;
    if (from === learned) return done();
    const to = slot(this.#random.between(from + 1, learned));
    while (this.#replica.rows.watermark < to) this.#applyNext();
    const overlay = new Overlay(state, from);
    for (const { effects } of this.#slots.slice(from - 1, to - 1)) overlay.add(effects);
    overlay.seal();
    const flushBatch = present(overlay.nextFlush(to), "a sealed batch can be flushed");
    state.flush({ ...state.recovered, ...flushBatch }, done, () => this.#random.isLucky(0.5));
  }

  #applyNext(): void {
    const { rows } = this.#replica;
    const before = StateRows.of(rows, rows.watermark, rows.meta);
    const [client, sequence] = [new Uint8Array(CLIENT_BYTES), rows.watermark];
    const identity = { client, sequence, acknowledged: sequence - 1, deadlineMs: 1000 };
    const commands = [{ identity, operation: this.#drawOperation(), payload: EMPTY_BYTES }];
    const stamp = { stampMs: 0, wallMs: 0, stampBallot: BALLOT_ZERO, bindings: BINDINGS };
    const upgrade = rows.watermark === UPGRADE_SLOT && ({ clusterVersion: CLUSTER_LATEST } as const);
    const { effects } = this.#replica.apply({ ...stamp, ...upgrade, commands });
    this.#slots.push({ effects, before });
  }

  #drawOperation(): Operation {
    const random = this.#random;
    const { compacted, revision } = this.#replica.rows.meta;
    if (random.isLucky(0.25)) return { kind: "compact", revision: random.between(compacted, revision) };
    const steps = KEYS.filter(() => random.isLucky(0.25)).map((key) =>
      random.isLucky(0.4)
        ? ({ kind: "delete", key, previous: false } as const)
        : ({ kind: "put", key, value: this.#drawValue(), previous: false } as const),
    );
    return { kind: "txn", compares: [], steps, otherwise: [] };
  }

  #drawValue(): Uint8Array {
    return new Uint8Array(this.#random.pick(VALUE_BYTES)).fill(this.#random.below(256));
  }
}

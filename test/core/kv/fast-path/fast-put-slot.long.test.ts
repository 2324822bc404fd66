import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import {
  BALLOT_ZERO,
  ballot,
  type GroupId,
  nodeId,
  offsetSlot,
  ROOT_GROUP,
  slot,
} from "../../../../src/core/base/ids.ts";
import { EVENT_ROW_BYTES_MAX, KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { keyHash } from "../../../../src/core/kv/key-text.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import { ALL_SHARDS, shardBit, shardOf } from "../../../../src/core/kv/shards/shard.ts";
import { StateHash } from "../../../../src/core/kv/state-hash.ts";
import { decodeBatch, encodeBatch, encodeCommand } from "../../../../src/core/wire/commands/command-codec.ts";
import { scanFastPuts } from "../../../../src/core/wire/fast-path/fast-commands.ts";
import { fc } from "../../../framework/fast-check.ts";
import { TestState, testCrypto, text } from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";

/** A machine with its overlay and its hash, which takes the shortcut or not. */
class Replica {
  readonly #disk = new TestState();
  readonly #overlay = new Overlay(this.#disk, slot(1));
  readonly #machine: Machine;
  readonly #hasher = new StateHash(testCrypto);
  #slot = slot(1);
  #hash = 0;
  shortcuts = 0;

  constructor(ownedShards = new OwnedShards(ROOT_GROUP, undefined)) {
    const { group, encoded: sharding } = ownedShards;
    const recovered = this.#disk.recovered();
    const meta = { ...recovered.meta, ...(sharding && { sharding }) };
    this.#machine = new Machine(this.#overlay, { ...recovered, meta }, testCrypto, group);
  }

  /** Returns all that can be seen of the slot. */
  apply(bytes: Uint8Array, takesShortcut: boolean) {
    const puts = takesShortcut ? scanFastPuts(bytes) : undefined;
    const fast = puts && this.#machine.applyFast(this.#slot, puts, this.#overlay);
    if (fast !== undefined) this.shortcuts++;
    const batch = decodeBatch(bytes);
    if (typeof batch === "string") throw new Error(`the batch is malformed: ${batch}`);
    const { effects, outcomes } = fast ?? this.#machine.apply(this.#slot, batch);
    this.#overlay.add(effects);
    this.#hash = this.#hasher.extend(this.#hash, effects);
    this.#slot = offsetSlot(this.#slot, 1);
    const records = KEYS.map((key) => this.#overlay.get(key));
    const range = [...this.#overlay.range(new Uint8Array(0), undefined)];
    return { outcomes, hash: this.#hash, meta: effects.meta, records, range };
  }

  seal(): void {
    this.#overlay.seal();
  }

  /** Returns the rows of the oldest sealed generation, the changes with their bytes. */
  flush() {
    const flushBatch = this.#overlay.nextFlush(this.#slot);
    if (flushBatch === undefined) return undefined;
    const rows = flushRows(flushBatch);
    this.#disk.write(rows, flushBatch.meta);
    this.#overlay.flushed(flushBatch.watermark);
    return rows.map((row) => (row.table === "keys" ? { key: row.key, record: row.record } : row));
  }
}

/** Two keys of one length with the same hash. */
function collidingKeys(): Uint8Array[] {
  const seen = new Map<number, Uint8Array>();
  for (let number = 0; ; number++) {
    const key = new Uint8Array(Int32Array.of(Math.imul(number, 0x9e3779b1), number).buffer);
    const other = seen.get(keyHash(key));
    if (other !== undefined) return [other, key];
    seen.set(keyHash(key), key);
  }
}

const KEYS = [
  ...[1, 2, 4, 7, 39, 40, 64, 65, KEY_BYTES_MAX].map((length) => text("k".repeat(length))),
  ...collidingKeys(),
];

/** A group to which the shards of the prefix `k` came at revision 5, but for that of the key `kk`. */
function sharded(group: number): OwnedShards {
  const prefix = text("k");
  const ownedShards = new OwnedShards(group as GroupId, undefined);
  const shards = ALL_SHARDS & ~shardBit(shardOf(text("kk"), prefix));
  ownedShards.transfer({ prefix, shards, isArrival: true, revision: 5, skipped: 0 }, 0);
  return ownedShards;
}

const someKey = fc.constantFrom(...KEYS);
const someValue = fc
  .tuple(fc.constantFrom(0, 1, 5, 64, 65, 96, 97, 255, 600, 1850, 1851, 9000, 131_100), fc.nat(255))
  .map(([length, seed]) => new Uint8Array(length).map((_, at) => seed + at * 7));
const putOf = (key: Uint8Array, value: Uint8Array) => ({ kind: "put", key, value, previous: false }) as const;

const somePut = fc.tuple(someKey, someValue).map(([key, value]): Operation => putOf(key, value));
const someOther = fc.oneof(
  someKey.map((key): Operation => ({ kind: "delete", key, previous: false })),
  someKey.map((key): Operation => ({ ...putOf(key, key), lifetime: { kind: "ttl", ttlMs: 2000 } })),
  fc.nat(30).map((revision): Operation => ({ kind: "compact", revision })),
  fc.constantFrom<Operation>(
    putOf(new Uint8Array(0), text("v")),
    putOf(new Uint8Array(KEY_BYTES_MAX + 1), text("v")),
  ),
);
const tooLongPut = fc.constant<Operation>(putOf(text("k"), new Uint8Array(VALUE_BYTES_MAX + 1)));

/** `back` and `unacknowledged` count from the client's next sequence, so some commands are repeats or come too late. */
const someCommand = (operation: fc.Arbitrary<Operation>) =>
  fc.record({
    operation,
    client: fc.nat(1),
    back: fc.constantFrom(0, 0, 0, 0, 1, 3),
    unacknowledged: fc.constantFrom(1, 2, 50),
    waitMs: fc.constantFrom(0, 5000, 5000, 5000),
  });

const someSlot = fc.record({
  commands: fc.oneof(
    { weight: 20, arbitrary: fc.array(someCommand(somePut), { maxLength: 12 }) },
    { weight: 10, arbitrary: fc.array(someCommand(fc.oneof(somePut, someOther)), { maxLength: 4 }) },
    // A leader gives such a command a slot of its own. Three of them would exceed the limit of a message.
    { weight: 1, arbitrary: fc.tuple(someCommand(tooLongPut)) },
  ),
  laterMs: fc.constantFrom(0, 1, 1000, 100_000),
  round: fc.constantFrom(1, 2, 2, 2),
  next: fc.constantFrom("go on", "go on", "go on", "seal", "flush", "send again"),
});

/** Returns how often the shortcut was taken. */
async function compareBothWays(ownedShards?: OwnedShards): Promise<number> {
  let shortcuts = 0;
  const property = fc.property(fc.array(someSlot, { maxLength: 25, size: "max" }), (slots) => {
    const [short, general] = [new Replica(ownedShards), new Replica(ownedShards)];
    const apply = (bytes: Uint8Array) =>
      deepStrictEqual(short.apply(bytes, true), general.apply(bytes, false));
    let [stampMs, last] = [1, 3];
    for (const { commands, laterMs, round, next } of slots) {
      const encoded = commands.map(({ operation, client, back, unacknowledged, waitMs }) => {
        const sequence = ++last - back;
        const acknowledged = Math.max(0, sequence - unacknowledged);
        const identity = { client: new Uint8Array(16).fill(client), sequence, acknowledged };
        return encodeCommand({ ...identity, deadlineMs: stampMs + waitMs }, operation);
      });
      stampMs += laterMs;
      const stampBallot = ballot(round, nodeId(1));
      // Bindings count from the middle on, and some batches come from a leader that writes none.
      const senders = commands.map(({ back }, at) => ({
        principal: "ab".slice(back % 3),
        hash: `${at % 2}`.repeat(16),
      }));
      const binding =
        round % 3 === 0
          ? {}
          : {
              bindings: encodeBindings(senders),
              ...(last > 30 && ({ clusterVersion: CLUSTER_LATEST } as const)),
            };
      const wallMs = 2 ** 40 + stampMs - 500 * round;
      const bytes = new Uint8Array(encodeBatch({ stampMs, wallMs, stampBallot, ...binding }, encoded));
      apply(bytes);
      if (next === "send again") apply(bytes);
      if (next === "seal") for (const replica of [short, general]) replica.seal();
      if (next === "flush") deepStrictEqual(short.flush(), general.flush());
    }
    for (const replica of [short, general]) replica.seal();
    for (let rest = 0; rest <= slots.length; rest++) deepStrictEqual(short.flush(), general.flush());
    shortcuts += short.shortcuts;
  });
  await fc.assert(property, { numRuns: 60 });
  return shortcuts;
}

t.test("fast puts have the same outcomes, hashes and rows with and without a draft", async (t) => {
  t.ok((await compareBothWays()) > 100, "the shortcut was taken");
});

t.test("fast puts also agree in the root group and a shard group, which serve only some keys", async (t) => {
  for (const group of [0, 1]) t.ok((await compareBothWays(sharded(group))) > 20, "the shortcut was taken");
});

t.test("the shortcut also agrees on a compacted delete, and on a row that is exactly full", async (t) => {
  const [short, general] = [new Replica(), new Replica()];
  const key = text("k");
  const ofChange = (bytes: number) => putOf(key, new Uint8Array(bytes - 50));
  const slots: Operation[][] = [
    [putOf(key, key), { kind: "delete", key, previous: false }, { kind: "compact", revision: 2 }],
    [100, EVENT_ROW_BYTES_MAX - 100, 101, EVENT_ROW_BYTES_MAX - 100].map(ofChange),
  ];
  const identity = { client: new Uint8Array(16), sequence: 0, acknowledged: 0, deadlineMs: 9 };
  for (const operations of slots) {
    const encoded = operations.map((one) =>
      encodeCommand({ ...identity, sequence: ++identity.sequence }, one),
    );
    const bytes = new Uint8Array(encodeBatch({ stampMs: 1, wallMs: 1, stampBallot: BALLOT_ZERO }, encoded));
    deepStrictEqual(short.apply(bytes, true), general.apply(bytes, false));
  }
  for (const replica of [short, general]) replica.seal();
  deepStrictEqual(short.flush(), general.flush());
  t.equal(short.shortcuts, 1);
});

import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { RequestOf } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type {
  Compare,
  RequestOp,
  WatchCreateRequest,
} from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../src/system/etcd-protocol/schema.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");

/** No more than twelve, because etcd leaves ties in an arbitrary order when it sorts more. */
const KEYS = ["\0", "a", "a\0", "aa", "ab", "b", "b/1", "b/2", "c", "c\xff", "d", "\xff"].map(bytes);
const ENDS = [...KEYS, ...["\0", "\0", "b0", "e", "\xff\xff"].map(bytes)];
/** The last one makes an answer too large to be kept for a retry. */
const VALUES = ["", "x", "x", "y", "y", "xy", "\xfe", "z".repeat(5000)].map(bytes);
const LEASES = [1n, 2n ** 40n, 2n ** 62n + 1n, -(2n ** 60n) - 1n];
/** Ids that are never granted. */
const FOREIGN_LEASES = [-1n, 2n ** 62n];
const NESTING_MAX = 3;

/** Draws requests, valid and not, that meet the keys and revisions of a store. */
export class Requests {
  /** The store's revision and the last compaction; the caller keeps them up to date. */
  revision = 1;
  floor = 0;
  /** From 3.7 on, etcd leaves the leases out of a range of keys only, unless it sorts that range by value. */
  hidesLeases = false;
  /** Before 3.5.16, a compaction also drops the deletes of its own revision. */
  keepsDeletesAtFloor = false;
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  range(): RequestOf<"KV.Range"> {
    const random = this.#random;
    const bound = (): number => (random.isLucky(0.08) ? this.#recent() : 0);
    const sortOrder = random.pick(["NONE", "NONE", "NONE", "ASCEND", "DESCEND"] as const);
    const limit = random.pick([0, 0, 0, 1, 1, 2, 5, -1]);
    // With a limit and no order, etcd cuts the range before it sorts.
    const hasTarget = sortOrder !== "NONE" || (limit <= 0 && random.isLucky(0.3));
    const range = {
      ...this.#keys(0.7),
      limit,
      revision: random.isLucky(0.25) ? this.#past() : 0,
      sortOrder,
      sortTarget: hasTarget ? random.pick(["KEY", "VERSION", "CREATE", "MOD", "VALUE"] as const) : "KEY",
      serializable: random.isLucky(0.2),
      keysOnly: random.isLucky(0.2),
      countOnly: random.isLucky(0.1),
      minModRevision: bound(),
      maxModRevision: bound(),
      minCreateRevision: bound(),
      maxCreateRevision: bound(),
    } as const;
    return this.hidesLeases && range.sortTarget !== "VALUE" ? { ...range, keysOnly: false } : range;
  }

  put(): RequestOf<"KV.Put"> {
    const random = this.#random;
    const [ignoreValue, ignoreLease] = [random.isLucky(0.08), random.isLucky(0.08)];
    return {
      key: this.#key(),
      value: ignoreValue && random.isLucky(0.9) ? undefined : random.pick(VALUES),
      lease: random.isLucky(ignoreLease ? 0.05 : 0.25) ? this.lease() : 0n,
      prevKv: random.isLucky(0.4),
      ignoreValue,
      ignoreLease,
    };
  }

  deleteRange(): RequestOf<"KV.DeleteRange"> {
    return { ...this.#keys(0.3), prevKv: this.#random.isLucky(0.5) };
  }

  txn(depth = 0): RequestOf<"KV.Txn"> {
    const some = <Item>(max: number, draw: () => Item): Item[] =>
      Array.from({ length: this.#random.between(0, max) }, draw);
    const isSerializable = this.#random.isLucky(0.1);
    const operation = () =>
      isSerializable ? { requestRange: { ...this.range(), serializable: true } } : this.#operation(depth);
    return {
      compare: some(2, () => this.#compare()),
      success: some(4 - depth, operation),
      failure: some(2, operation),
    };
  }

  compaction(): RequestOf<"KV.Compact"> {
    return { revision: this.#past() };
  }

  /** The lease outlasts the comparison, because two stores would not expire it between the same two requests. */
  grant(): RequestOf<"Lease.LeaseGrant"> {
    return { ID: this.#random.pick(LEASES), TTL: this.#random.pick([86_400, 90_000, 100_000, 1e10]) };
  }

  lease(): bigint {
    return this.#random.pick(this.#random.isLucky(0.05) ? FOREIGN_LEASES : LEASES);
  }

  watch(start?: number): Sparse<WatchCreateRequest> & { readonly key: Uint8Array } {
    const random = this.#random;
    const from = start ?? random.pick([0, this.#past(), this.#past(), this.revision + 2]);
    return {
      ...this.#keys(0.7),
      key: random.pick(KEYS),
      startRevision: from === this.floor && !this.keepsDeletesAtFloor ? 0 : from,
      prevKv: random.isLucky(0.5),
      filters: random.pick([[], [], ["NOPUT"], ["NODELETE"]] as const),
    };
  }

  #operation(depth: number): Sparse<RequestOp> {
    const draw = this.#random.fraction();
    if (draw < 0.35) return { requestRange: this.range() };
    if (draw < 0.7) return { requestPut: this.put() };
    if (draw < 0.85 || depth === NESTING_MAX) return { requestDeleteRange: this.deleteRange() };
    return draw < 0.998 ? { requestTxn: this.txn(depth + 1) } : {};
  }

  #compare(): Sparse<Compare> {
    const random = this.#random;
    const revision = random.pick([0, this.#recent(), this.#recent(), -1, 2 ** 60]);
    const operands = {
      VERSION: { version: random.between(-1, 3) },
      CREATE: { createRevision: revision },
      MOD: { modRevision: revision },
      VALUE: { value: random.pick(VALUES) },
      LEASE: { lease: random.isLucky(0.4) ? 0n : this.lease() },
    };
    const targets = Object.keys(operands) as Compare["target"][];
    const target = random.pick(targets);
    return {
      ...this.#keys(0.3),
      target,
      result: random.pick(["EQUAL", "NOT_EQUAL", "NOT_EQUAL", "LESS", "GREATER"] as const),
      // An operand that does not match the target counts as zero.
      ...operands[random.isLucky(0.05) ? random.pick(targets) : target],
    };
  }

  #key(): Uint8Array | undefined {
    return this.#random.isLucky(0.003) ? undefined : this.#random.pick(KEYS);
  }

  #keys(rangeChance: number): { key: Uint8Array | undefined; rangeEnd: Uint8Array | undefined } {
    const random = this.#random;
    return { key: this.#key(), rangeEnd: random.isLucky(rangeChance) ? random.pick(ENDS) : undefined };
  }

  #recent(): number {
    return Math.max(1, this.revision - this.#random.below(15));
  }

  /** Mostly a revision that can be read, and often one at the edge of those. */
  #past(): number {
    const { floor, revision } = this;
    const edge = this.#random.pick([floor - 1, floor, revision, revision + 1]);
    return Math.max(1, this.#random.isLucky(0.3) ? edge : this.#random.between(floor, revision));
  }
}

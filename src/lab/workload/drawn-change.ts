import { bytesOf, intervalOf } from "../../client/arguments/key-bytes.ts";
import {
  deleteOperation,
  type Modification,
  modifyOperation,
  putAllOperation,
  putOperation,
} from "../../client/arguments/operations.ts";
import {
  type TxnCompare,
  type TxnDo,
  type TxnRequest,
  type TxnTest,
  txnOperation,
} from "../../client/arguments/txn.ts";
import type { Client } from "../../client/client.ts";
import type { ChangeOptions, LifetimeOptions, WriteOptions } from "../../client/options.ts";
import { VERIFIER_BYTES } from "../../core/base/limits.ts";
import { clearOperation } from "../../core/calls/clear.ts";
import type { AccessChange } from "../../core/kv/access/access-change.ts";
import { prefixGrant } from "../../core/kv/access/grants.ts";
import { ACCESSES } from "../../core/kv/access/key-access.ts";
import { ROLES } from "../../core/kv/access/principal.ts";
import { parseDecimal } from "../../core/kv/arguments/decimal.ts";
import type { Operation, Result } from "../../core/kv/command.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { HotKeys } from "./hot-keys.ts";

/** A generated write: its log operation, and the client call that requests it. */
export interface DrawnChange {
  readonly operation: Operation;
  readonly ask: (client: Client, options: ChangeOptions) => Promise<{ readonly revision: number }>;
}

/** Write types and their weights. Types with more variants and failure modes are weighted higher. */
export const COMMONNESS = {
  put: 3,
  delete: 1,
  "delete-range": 1,
  "clear-range": 1,
  "put-all": 1,
  modify: 5,
  txn: 3,
  touch: 1,
  "lease-grant": 1,
  "lease-keep-alive": 1,
  "lease-revoke": 0.5,
  principal: 0.5,
  access: 1,
  compact: 0.2,
  "advance-revision": 0.2,
  "raise-floor": 0.2,
};

export type ChangeKind = keyof typeof COMMONNESS;
export const CHANGE_KINDS = Object.keys(COMMONNESS) as readonly ChangeKind[];

const RELATIONS = ["=", "!=", "<", ">"] as const;
const DOCUMENTS = ['{"a":1}', '{"a":null,"b":[2]}', '{"c":{"d":3}}', '{"c":{"d":null,"e":1e400}}', "[1]"];
export const TTL_MS = [100, 1000, 3000] as const;
/** Long enough that a lease usually outlives the requests that refer to it. */
export const LEASE_TTL_MS = [300, 1500, 4000] as const;
const PRINCIPALS = ["p1", "p2", "p3"];
const CHANCE = { condition: 0.4, lifetime: 0.35, previous: 0.3, told: 0.8, shared: 0.7 };

/**
 * Generates writes to the hot keys. Values are unique, except numbers and documents, which derive from earlier ones.
 */
export class ChangeDraw {
  readonly #random: SeededRandom;
  readonly #chance: typeof CHANCE;
  readonly #hot: HotKeys;
  readonly #nextTag: () => string;
  /** The key that most generated writes currently target. */
  #shared: string | undefined;

  constructor(
    random: SeededRandom,
    hot: HotKeys,
    nextTag: () => string,
    chance: Partial<typeof CHANCE> = {},
  ) {
    this.#chance = { ...CHANCE, ...chance };
    this.#random = random;
    this.#hot = hot;
    this.#nextTag = nextTag;
  }

  key(): string {
    if (this.#shared !== undefined && this.#random.isLucky(this.#chance.shared)) return this.#shared;
    return this.#random.pick(this.#hot.keys);
  }

  /** Generates writes that mostly target the same key. */
  drawTogether(kinds: readonly ChangeKind[]): readonly DrawnChange[] {
    this.#shared = this.key();
    const drawn = kinds.map((kind) => this.draw(kind));
    this.#shared = undefined;
    return drawn;
  }

  /** Generates a write. If it requires a lease and none exists, it becomes a lease grant. */
  draw(kind: ChangeKind): DrawnChange {
    switch (kind) {
      case "put":
        return this.#put();
      case "delete":
        return this.#delete();
      case "clear-range":
        return this.#clearRange();
      case "delete-range":
        return this.#deleteRange();
      case "put-all":
        return this.#putAll();
      case "modify":
        return this.#modify();
      case "txn":
        return this.#txn();
      case "touch": {
        const key = this.key();
        const ttlMs = this.#random.pick(TTL_MS);
        return {
          operation: { kind, key: bytesOf(key), ttlMs },
          ask: (client, options) => client.touch(key, ttlMs, options),
        };
      }
      case "lease-grant":
        return this.#grant();
      case "lease-keep-alive":
      case "lease-revoke": {
        const leaseId = this.#lease();
        if (leaseId === undefined) return this.#grant();
        const method = kind === "lease-revoke" ? "revokeLease" : "keepLeaseAlive";
        return { operation: { kind, leaseId }, ask: (client, options) => client[method](leaseId, options) };
      }
      case "access":
        return this.#access();
      case "principal":
        return this.#principal();
      case "compact": {
        // Usually some recent changes stay readable, and occasionally none do.
        const revision = Math.max(0, this.#revision() - this.#random.pick([0, 30, 300]));
        return {
          operation: { kind, revision },
          ask: (client, options) => client.compact(revision, options),
        };
      }
      case "advance-revision": {
        const to = this.#revision() + this.#random.pick([1, 30, 300]);
        return { operation: { kind, to }, ask: (client, options) => client.advanceRevision(to, options) };
      }
      case "raise-floor": {
        const revision = this.#revision() + this.#random.pick([0, 0, 300]);
        return {
          operation: { kind, revision },
          ask: (client, options) => client.raiseFloor(revision, options),
        };
      }
    }
  }

  /** A recent revision. */
  #revision(): number {
    return this.#hot.told(this.key())?.modRevision ?? 0;
  }

  #access(): DrawnChange {
    const random = this.#random;
    const [id, name] = [random.pick(PRINCIPALS), random.pick(["staff", "staff", "root"])];
    const grant = prefixGrant(random.pick(ACCESSES), bytesOf(random.pick(["a", "b"])));
    const rights = { role: random.pick(ROLES), prefix: bytesOf(""), grants: random.pick([[], [grant]]) };
    const passwordHash = random.pick(["", `$2a$10$${"x".repeat(53)}`]);
    const change = random.pick<AccessChange>([
      { kind: "add-principal", id, verifier: random.bytes(VERIFIER_BYTES), passwordHash, ...rights },
      { kind: "set-rights", id, ...rights },
      { kind: "set-password", id, passwordHash },
      { kind: "give-role", id, name },
      { kind: "take-role", id, name },
      { kind: "add-role", name },
      { kind: "delete-role", name },
      { kind: "add-grant", name, grant },
      { kind: "delete-grant", name, start: grant.start, end: grant.end },
      { kind: "set-auth", isEnabled: random.isLucky(0.5) },
    ]);
    return {
      operation: { kind: "change-access", change },
      ask: (client, options) => client.changeAccess(change, options),
    };
  }

  #principal(): DrawnChange {
    const random = this.#random;
    const id = random.pick(PRINCIPALS);
    const verifier = random.bytes(VERIFIER_BYTES);
    switch (random.below(3)) {
      case 0: {
        const how = {
          role: random.pick(["admin", "read-write", "read-only"] as const),
          prefix: bytesOf(this.#hot.prefix),
          verifier,
        };
        return {
          operation: { kind: "principal-create", id, ...how },
          ask: (client, options) => client.createPrincipal(id, { ...how, ...options }),
        };
      }
      case 1: {
        const how = { verifier, graceMs: random.pick([0, 1000]) };
        return {
          operation: { kind: "principal-rotate", id, ...how },
          ask: (client, options) => client.rotatePrincipal(id, { ...how, ...options }),
        };
      }
      default:
        return {
          operation: { kind: "principal-revoke", id },
          ask: (client, options) => client.revokePrincipal(id, options),
        };
    }
  }

  #put(): DrawnChange {
    const key = this.key();
    const value = this.#value();
    const how = { ...this.#how(key), ...this.#lifetime() };
    const operation = putOperation(key, value, how);
    return { operation, ask: (client, options) => client.put(key, value, { ...how, ...options }) };
  }

  #delete(): DrawnChange {
    const key = this.key();
    const how = this.#how(key);
    const operation = deleteOperation(key, how);
    return { operation, ask: (client, options) => client.delete(key, { ...how, ...options }) };
  }

  #deleteRange(): DrawnChange {
    const random = this.#random;
    const interval = random.isLucky(0.5) ? { prefix: this.#hot.prefix } : this.#interval();
    const keys = random.between(1, this.#hot.keys.length);
    const isExact = random.isLucky(0.3);
    const how = { ...interval, ...(isExact ? { expectedCount: keys } : { limit: keys }) };
    const extent = { kind: isExact ? "exactly" : "up-to", keys } as const;
    const operation = { kind: "delete-range", ...intervalOf(interval), extent } as const;
    return { operation, ask: (client, options) => client.deleteRange({ ...how, ...options }) };
  }

  /** Its steps are tiny, so that most of these leave a clearing. */
  #clearRange(): DrawnChange {
    const random = this.#random;
    const interval = random.isLucky(0.7) ? { prefix: this.#hot.prefix } : this.#interval();
    const extent = { limit: random.between(2, 2 * this.#hot.keys.length), stepKeys: random.between(1, 2) };
    const operation = clearOperation(intervalOf(interval), extent);
    return {
      operation,
      async ask(client, options) {
        const reply = await client.deleteRange({ ...interval, ...extent, ...options });
        // The client reports a revision at which all keys are deleted, but the checker needs the command's revision.
        return { ...reply, revision: Number(reply.before) + Math.sign(reply.count) };
      },
    };
  }

  #putAll(): DrawnChange {
    const keys = this.#some(this.#random.between(2, 4));
    const entries = keys.map((key) => [key, this.#value(), this.#lifetime()] as const);
    const operation = putAllOperation(entries);
    return { operation, ask: (client, options) => client.putAll(entries, options) };
  }

  #modify(): DrawnChange {
    const random = this.#random;
    const key = this.key();
    const change = this.#modification(key);
    const how = { value: random.isLucky(0.7), previous: random.isLucky(this.#chance.previous) };
    const operation = modifyOperation(key, change, how);
    return { operation, ask: (client, options) => client.modify(key, change, { ...how, ...options }) };
  }

  #txn(): DrawnChange {
    const request = this.#choice(() => this.#steps());
    const operation = txnOperation(request);
    return { operation, ask: (client, options) => client.txn(request, options) };
  }

  #choice(steps: () => readonly TxnDo[]): TxnRequest {
    return {
      if: Array.from({ length: this.#random.between(0, 2) }, () => this.#compare()),
      do: steps(),
      else: this.#random.isLucky(0.5) ? steps() : [],
    };
  }

  #grant(): DrawnChange {
    const ttlMs = this.#random.pick(LEASE_TTL_MS);
    const leaseId = this.#random.isLucky(0.8) ? 0 : this.#random.between(1, 20);
    const operation = { kind: "lease-grant", leaseId, ttlMs } as const;
    const how = leaseId === 0 ? { ttlMs } : { ttlMs, leaseId };
    return { operation, ask: (client, options) => client.grantLease({ ...how, ...options }) };
  }

  #lease(): number | undefined {
    const { leases } = this.#hot;
    return leases.length === 0 ? undefined : this.#random.pick(leases);
  }

  #how(key: string): Pick<WriteOptions, "previous" | "ifAbsent" | "ifRevision" | "ifValue"> {
    const random = this.#random;
    const previous = random.isLucky(this.#chance.previous);
    if (!random.isLucky(this.#chance.condition)) return { previous };
    const told = this.#hot.told(key);
    if (told === undefined || !random.isLucky(this.#chance.told)) return { previous, ifAbsent: true };
    return random.isLucky(0.5)
      ? { previous, ifRevision: told.modRevision }
      : { previous, ifValue: told.value };
  }

  #lifetime(): LifetimeOptions {
    const random = this.#random;
    if (!random.isLucky(this.#chance.lifetime)) return {};
    const leaseId = this.#lease();
    if (leaseId === undefined || random.isLucky(0.5)) return { ttlMs: random.pick(TTL_MS) };
    return { leaseId };
  }

  #value(): string {
    const random = this.#random;
    switch (random.below(3)) {
      case 0:
        return String(random.between(-9, 9));
      case 1:
        return random.pick(DOCUMENTS);
      default:
        return this.#nextTag();
    }
  }

  #modification(key: string): Modification {
    const random = this.#random;
    const op = random.pick([
      "incr",
      "incr",
      "max",
      "min",
      "append",
      "prepend",
      "cas",
      "set-if-absent",
      "json-merge",
    ] as const);
    switch (op) {
      case "incr":
      case "max":
      case "min":
        return { op, argument: random.between(-20, 20) };
      case "append":
      case "prepend":
        return { op, argument: String(random.below(10)) };
      case "set-if-absent":
        return { op, argument: this.#value() };
      case "json-merge":
        return { op, argument: random.pick(DOCUMENTS) };
      case "cas":
        return { op, expected: this.#hot.told(key)?.value ?? "1", argument: this.#value() };
    }
  }

  #compare(): TxnCompare {
    const key = this.key();
    return { ...(this.#random.isLucky(0.2) ? { range: this.#interval() } : { key }), ...this.#test(key) };
  }

  #test(key: string): TxnTest {
    const random = this.#random;
    const told = this.#hot.told(key);
    const is = random.pick(RELATIONS);
    if (told === undefined) return { exists: random.isLucky(0.5) };
    switch (random.below(6)) {
      case 0:
        return { exists: random.isLucky(0.5) };
      case 1:
        return { value: parseDecimal(told.value) ?? told.value, is };
      case 2:
        return { version: told.version, is };
      case 3:
        return { revision: told.modRevision, is };
      case 4:
        return { leaseId: this.#lease() ?? 0, is };
      default:
        return { createRevision: told.createRevision, is };
    }
  }

  /** Generates steps that modify each key at most once: single-key writes, or one range write. */
  #steps(): readonly TxnDo[] {
    const random = this.#random;
    if (random.isLucky(0.15)) return [this.#read(), { deleteRange: this.#interval() }, this.#read()];
    return this.#some(random.between(1, 3)).map((key) => this.#step(key));
  }

  /** Generates a step that modifies only this key. */
  #step(key: string): TxnDo {
    const random = this.#random;
    const previous = random.isLucky(0.5);
    switch (random.pick(["put", "put", "put", "delete", "delete", "read", "read", "keep", "txn"] as const)) {
      case "put":
        return { put: key, value: this.#value(), previous, ...this.#lifetime() };
      case "delete":
        return { delete: key, previous };
      case "read":
        return this.#read();
      case "keep":
        return random.isLucky(0.5)
          ? { put: key, keepValue: true, previous, ...this.#lifetime() }
          : { put: key, value: this.#value(), keepLease: true, previous };
      case "txn":
        return { txn: this.#choice(() => [this.#step(key)]) };
    }
  }

  #read(): TxnDo {
    const random = this.#random;
    if (random.isLucky(0.5)) return { get: this.key() };
    const [keysOnly, count] = [random.isLucky(0.3), random.isLucky(0.5)];
    return { range: this.#interval(), limit: random.pick([0, 1, 100]), keysOnly, count };
  }

  #interval(): { readonly start: string; readonly end: string } {
    const { keys } = this.#hot;
    const at = this.#random.below(keys.length - 1);
    const start = keys[at] ?? "";
    return { start, end: keys[this.#random.between(at + 1, keys.length - 1)] ?? start };
  }

  #some(count: number): readonly string[] {
    const rest = [...this.#hot.keys];
    return Array.from({ length: count }, () => rest.splice(this.#random.below(rest.length), 1)).flat();
  }
}

/** Returns the result in the state machine's format. */
export function resultOf(
  { kind }: Operation,
  reply: Readonly<{ revision: number; servedBy?: string; repeated?: boolean; before?: number }>,
): Result {
  const { servedBy: _, repeated: __, before: ___, ...result } = reply;
  return { ...result, kind } as Result;
}

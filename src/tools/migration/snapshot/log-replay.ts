import { compareBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { ROOT } from "../../../core/kv/access/principal.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { type AuthStore, exactInterval } from "../../../system/etcd-protocol/auth-store.ts";
import { decode, encode } from "../../../system/etcd-protocol/codec.ts";
import { isBelow, type KeyRange } from "../../../system/etcd-protocol/intervals.ts";
import type {
  Compare,
  KeyValue,
  RequestOp,
  StoredLease,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { FoundRow } from "../bolt/bolt-reader.ts";
import { decodeRow, readRevisionKey, revisionKey } from "./buckets.ts";
import { type LogEntry, type RawMessage, rawMessage } from "./etcd-log.ts";

// etcd acknowledges a write once a quorum has logged it, and flushes its database later, so a stopped member's database
// may lack the last entries. This module replays them as etcd would at startup. It fails if the result is uncertain, as
// with user changes or permission checks that vary between etcd versions.

/** The file's contents before the entries are applied. */
export interface Before {
  /** The `key` bucket. */
  readonly changes: Iterable<FoundRow>;
  readonly floor: number;
  readonly leases: readonly StoredLease[];
  readonly auth: AuthStore;
  /** An alarm makes etcd refuse some writes. */
  readonly hasAlarm: boolean;
}

/** A put, or a delete if it has no version. */
type LoggedChange = Pick<KeyValue, "key"> & Partial<KeyValue>;

/** The fields of `InternalRaftRequest`. */
const FIELD = {
  put: 4,
  delete: 5,
  txn: 6,
  grant: 8,
  revoke: 9,
  header: 100,
  enable: 1000,
  addUser: 1100,
  addRole: 1200,
};
/** Reads, logins, compactions, alarms, lease checkpoints, and internal member messages, including those of the v2 store. */
const HARMLESS = new Set([2, 3, 7, 10, 11, 100, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302, 9900]);
const TARGETS = { VERSION: "version", CREATE: "createRevision", MOD: "modRevision", LEASE: "lease" } as const;
const NO_LEASE = 0n;

/** Returns the additional `key` bucket rows and all leases. Throws a ProgramError if an entry's effect is uncertain. */
export function replayed(
  before: Before,
  entries: readonly LogEntry[],
): { readonly rows: readonly Omit<FoundRow, "offset">[]; readonly leases: readonly StoredLease[] } {
  const requests = entries.flatMap(({ index, request }) => {
    const message = rawMessage(request);
    // A v2 store request has its method name in field 2, and uses the later fields differently.
    const isHarmless = message.parts.has(2) || message.parts.keys().every((field) => HARMLESS.has(field));
    return isHarmless ? [] : { index, message };
  });
  if (requests.length === 0) return { rows: [], leases: before.leases };
  const replay = new Replay(
    before,
    requests.map(({ message }) => message),
  );
  for (const { index, message } of requests)
    if (!replay.apply(message))
      throw new ProgramError(
        `only etcd can apply entry ${index} of its log, so a write may be missing from its files: ` +
          "start etcd on all machines, put any key, and repeat kvadm migrate run with --wait",
        { reason: "unsafe", code: "incomplete" },
      );
  return { rows: replay.rows, leases: [...replay.leases.values()] };
}

class Replay {
  readonly rows: Omit<FoundRow, "offset">[] = [];
  readonly leases: Map<bigint, StoredLease>;
  readonly #before: Before;
  /** Only keys that are referenced by the requests or attached to a lease. */
  readonly #keys = new Map<string, KeyValue>();
  #revision: number;

  constructor(before: Before, requests: readonly RawMessage[]) {
    this.#before = before;
    this.leases = new Map(before.leases.map((lease) => [lease.ID, lease]));
    this.#revision = Math.max(before.floor, 1);
    const named = requests.flatMap((request) => rangesIn(operationOf(request)));
    const keys = new Set(named.map(({ key }) => keyText(key)));
    const ranges = named.filter(({ rangeEnd }) => rangeEnd.length > 0);
    for (const row of before.changes) {
      const { revision, isDelete } = readRevisionKey(row.key);
      const item = decodeRow("KeyValue", row);
      const name = keyText(item.key);
      const isNamed = keys.has(name) || ranges.some((range) => contains(range, one(item)));
      this.#revision = Math.max(this.#revision, revision);
      if (isDelete || row.value.length === 0 || !(isNamed || item.lease !== NO_LEASE))
        this.#keys.delete(name);
      else
        this.#keys.set(name, {
          ...item,
          key: Buffer.from(item.key),
          value: isNamed ? item.value : EMPTY_BYTES,
        });
    }
  }

  /** False if the effect is not certain. */
  apply(request: RawMessage): boolean {
    const { parts } = request;
    const { auth, hasAlarm } = this.#before;
    const [grant, revoke, operation] = [
      parts.get(FIELD.grant),
      parts.get(FIELD.revoke),
      operationOf(request),
    ];
    if (grant !== undefined) {
      const { ID, TTL } = decode("LeaseGrantRequest", grant);
      if (!this.leases.has(ID)) this.leases.set(ID, { ID, TTL, RemainingTTL: 0 });
      return true;
    }
    if (revoke === undefined && operation === undefined) return changesNoAccess(request, auth);
    const revoked = revoke && decode("LeaseRevokeRequest", revoke).ID;
    const steps = operation === undefined ? [] : this.#chosen(operation);
    const changes =
      revoked === undefined ? this.#changesOf(steps) : this.#keysOf(revoked).map(({ key }) => ({ key }));
    if (changes.length > 0) {
      const leased = changes.flatMap(({ lease = NO_LEASE }: LoggedChange) => this.#keysOf(lease));
      const touched = [...rangesIn(operation), ...[...changes, ...leased].map(one)];
      const isAllowed = permits(auth, rawMessage(parts.get(FIELD.header)), changes.map(one), touched);
      if (isAllowed === false) return true;
      if (isAllowed === undefined || hasAlarm || !arePlain(steps)) return false;
      this.#commit(changes);
    }
    if (revoked !== undefined) this.leases.delete(revoked);
    return true;
  }

  /** All compares, including nested ones, see the store as it was before the transaction. */
  #chosen(operation: RequestOp): readonly RequestOp[] {
    if (operation.requestTxn === undefined) return [operation];
    const { compare, success, failure } = operation.requestTxn;
    const isTrue = compare.every((each) => {
      const items = this.#within(each);
      return items.length > 0
        ? items.every((item) => holds(each, item))
        : each.target !== "VALUE" && holds(each, {});
    });
    return (isTrue ? success : failure).flatMap((step) => this.#chosen(step));
  }

  /** Empty if any step fails. */
  #changesOf(steps: readonly RequestOp[]): readonly LoggedChange[] {
    const modRevision = this.#revision + 1;
    const changes: LoggedChange[] = [];
    for (const { requestPut: put, requestDeleteRange: range } of steps) {
      const deleted = new Set(range && changes.map(({ key }) => keyText(key)));
      for (const { key } of range ? this.#within(range) : [])
        if (!deleted.has(keyText(key))) changes.push({ key });
      if (put === undefined) continue;
      const old = this.#keys.get(keyText(put.key));
      if (put.lease !== NO_LEASE && !this.leases.has(put.lease)) return [];
      if (old === undefined && (put.ignoreValue || put.ignoreLease)) return [];
      changes.push({
        key: put.key,
        value: ((put.ignoreValue && old) || put).value,
        lease: ((put.ignoreLease && old) || put).lease,
        createRevision: old?.createRevision ?? modRevision,
        modRevision,
        version: (old?.version ?? 0) + 1,
      });
    }
    return changes;
  }

  #commit(changes: readonly LoggedChange[]): void {
    this.#revision++;
    for (const [place, change] of changes.entries()) {
      const [value, isDelete] = [encode("KeyValue", change), change.version === undefined];
      this.rows.push({ key: revisionKey(this.#revision, place, isDelete), value });
      if (isDelete) this.#keys.delete(keyText(change.key));
      else this.#keys.set(keyText(change.key), decode("KeyValue", value));
    }
  }

  #within(range: KeyRange): readonly KeyValue[] {
    if (range.rangeEnd.length > 0) return this.#sorted((item) => contains(range, one(item)));
    return [this.#keys.get(keyText(range.key)) ?? []].flat();
  }

  #keysOf(lease: bigint): readonly KeyValue[] {
    return this.leases.has(lease) ? this.#sorted((item) => item.lease === lease) : [];
  }

  #sorted(isWanted: (item: KeyValue) => boolean): readonly KeyValue[] {
    return [...this.#keys.values()].filter(isWanted).sort((left, right) => compareBytes(left.key, right.key));
  }
}

function operationOf({ parts }: RawMessage): RequestOp | undefined {
  const [put, range, txn] = [FIELD.put, FIELD.delete, FIELD.txn].map((field) => parts.get(field));
  if (put !== undefined) return { requestPut: decode("PutRequest", put) };
  if (range !== undefined) return { requestDeleteRange: decode("DeleteRangeRequest", range) };
  return txn && { requestTxn: decode("TxnRequest", txn) };
}

const one = ({ key }: Pick<KeyRange, "key">): KeyRange => ({ key, rangeEnd: EMPTY_BYTES });

function rangesIn({ requestTxn: txn, requestPut: put, ...other }: RequestOp = {}): readonly KeyRange[] {
  if (txn !== undefined)
    return [...txn.compare, ...[...txn.success, ...txn.failure].flatMap((step) => rangesIn(step))];
  return put === undefined ? [other.requestRange ?? other.requestDeleteRange ?? []].flat() : [one(put)];
}

/** A historical range may fail its transaction. etcd does not always reject a put and a delete of the same key. */
function arePlain(steps: readonly RequestOp[]): boolean {
  const isDeleted = (key: KeyRange) =>
    steps.some(({ requestDeleteRange: range }) => range && contains(range, key));
  return steps.every(
    ({ requestRange, requestPut }) => !requestRange?.revision && !(requestPut && isDeleted(one(requestPut))),
  );
}

function contains(outer: KeyRange, inner: KeyRange): boolean {
  const [around, { start, end }] = [exactInterval(outer), exactInterval(inner)];
  const endsWithin = around.end === undefined || (end !== undefined && !isBelow(around.end, end));
  return compareBytes(around.start, start) <= 0 && endsWithin;
}

function holds(compare: Compare, item: Partial<KeyValue>): boolean {
  const { target, result } = compare;
  const sign =
    target === "VALUE"
      ? compareBytes(item.value ?? EMPTY_BYTES, compare.value ?? EMPTY_BYTES)
      : Number(BigInt(item[TARGETS[target]] ?? 0) - BigInt(compare[TARGETS[target]] ?? 0));
  return { EQUAL: sign === 0, NOT_EQUAL: sign !== 0, GREATER: sign > 0, LESS: sign < 0 }[result];
}

/** Undefined if the user may write the `changed` keys, but may not both read and write all that is `touched`. */
function permits(
  auth: AuthStore,
  header: RawMessage,
  changed: readonly KeyRange[],
  touched: readonly KeyRange[],
): boolean | undefined {
  if (!auth.isEnabled) return true;
  const user = auth.users.find(({ name }) => name === header.parts.get(2)?.toString());
  // etcd versions differ in how they handle tokens that predate the last permission change.
  if (Number(header.numbers.get(3) ?? auth.revision) < auth.revision) return undefined;
  if (user?.roles.includes(ROOT)) return true;
  const permissions = auth.roles.flatMap(({ name, permissions }) =>
    user?.roles.includes(name) ? permissions : [],
  );
  const may = (lacking: "READ" | "WRITE") => (range: KeyRange) =>
    permissions.some((permission) => permission.permType !== lacking && contains(permission, range));
  if (!changed.every(may("READ"))) return false;
  return (touched.every(may("READ")) && touched.every(may("WRITE"))) || undefined;
}

/** etcd 3.4 does not record in its database that such an entry was applied. */
function changesNoAccess({ parts }: RawMessage, { isEnabled, users, roles }: AuthStore): boolean {
  const adds = (field: number) => (existing: { readonly name: string }) =>
    existing.name === rawMessage(parts.get(field)).parts.get(1)?.toString();
  return (
    (parts.has(FIELD.enable) && isEnabled) ||
    users.some(adds(FIELD.addUser)) ||
    roles.some(adds(FIELD.addRole))
  );
}

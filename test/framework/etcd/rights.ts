import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { MethodName, RequestOf } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { intervalOf, type KeyRange } from "../../../src/system/etcd-protocol/intervals.ts";
import type { RequestOp } from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../src/system/etcd-protocol/schema.ts";
import type { Requests } from "./requests.ts";

export type Drawn = { [Name in MethodName]: readonly [Name, RequestOf<Name>] }[MethodName];

/** These have a password, and are never deleted. */
export const USERS = ["root", "ada", "bo b@x"] as const;
const ROLES = ["r1", "r2", "r/3"];
/** They touch and overlap. Each has its own start, because etcd may keep a permission twice if two share one. */
export const RANGES = [
  ["\0", "a"],
  ["a", "b"],
  ["aa", ""],
  ["ab", "c"],
  ["b", ""],
  ["b/", "b0"],
  ["c", "\0"],
  ["d", ""],
].map(([key = "", end = ""]) => ({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }));

/** Draws a request about users and roles. */
export function management(random: SeededRandom): Drawn {
  const name = random.pick([...USERS, "guest"]);
  const role = random.pick(random.isLucky(0.05) ? ["root", ""] : ROLES);
  const keys = random.pick(RANGES);
  const permType = random.pick(["READ", "WRITE", "READWRITE"] as const);
  if (random.isLucky(0.3)) return ["Auth.RoleGrantPermission", { name: role, perm: { permType, ...keys } }];
  if (random.isLucky(0.02)) return ["Auth.RoleDelete", { role }];
  return random.pick<Drawn>([
    ["Auth.UserAdd", { name: random.pick([name, ""]), options: { noPassword: true } }],
    ["Auth.UserDelete", { name: random.pick(["root", "guest"]) }],
    ["Auth.UserGet", { name }],
    ["Auth.UserList", {}],
    ["Auth.UserGrantRole", { user: name, role }],
    ["Auth.UserGrantRole", { user: name, role }],
    ["Auth.UserRevokeRole", { name, role: random.pick([role, "root"]) }],
    ["Auth.RoleAdd", { name: role }],
    ["Auth.RoleGet", { role }],
    ["Auth.RoleList", {}],
    ["Auth.RoleRevokePermission", { role, ...keys }],
  ]);
}

/** Draws a request that a user's rights may forbid. Undefined if the manual names a difference for it. */
export function use(random: SeededRandom, requests: Requests): Drawn | undefined {
  const [range, deletion] = [requests.range(), requests.deleteRange()];
  const { compare = [], success = [], failure = [] } = requests.txn();
  const txn = {
    compare: compare.filter(hasKeys),
    success: success.filter(isChecked),
    failure: failure.filter(isChecked),
  };
  if (random.isLucky(0.05)) return ["Lease.LeaseRevoke", { ID: requests.lease() }];
  return random.pick<Drawn | undefined>([
    hasKeys(range) ? ["KV.Range", range] : undefined,
    hasKeys(deletion) ? ["KV.DeleteRange", deletion] : undefined,
    ["KV.Put", requests.put()],
    ["KV.Txn", txn],
  ]);
}

/** In a transaction, etcd 3.4 checks neither a nested one, nor a put's lease or previous value. */
function isChecked({ requestRange, requestPut, requestDeleteRange }: Sparse<RequestOp>): boolean {
  const keys = requestRange ?? requestDeleteRange;
  return requestPut ? !requestPut.prevKv && !requestPut.lease : keys !== undefined && hasKeys(keys);
}

function hasKeys({ key = new Uint8Array(0), rangeEnd = new Uint8Array(0) }: Sparse<KeyRange>): boolean {
  return intervalOf({ key, rangeEnd }) !== undefined;
}

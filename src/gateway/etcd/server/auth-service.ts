import { randomBytes } from "node:crypto";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type ErrorCode, KvdError } from "../../../core/base/errors.ts";
import { VERIFIER_BYTES } from "../../../core/base/limits.ts";
import { isKeyless, keylessVerifier, UNMATCHED_HASH } from "../../../core/base/verifier.ts";
import type { AccessChange } from "../../../core/kv/access/access-change.ts";
import { isUnrestricted, ROOT } from "../../../core/kv/access/principal.ts";
import type { ReadonlyPrincipals } from "../../../core/kv/access/principals.ts";
import { isTrusted } from "../../../core/kv/access/rights.ts";
import {
  exactInterval,
  grantOf,
  hasKeys,
  permissionOf,
  rolesOf,
} from "../../../system/etcd-protocol/auth-store.ts";
import { EtcdError, etcdError, invalid, type KnownError } from "../../../system/etcd-protocol/errors.ts";
import type { HeaderResponse } from "../../../system/etcd-protocol/messages.generated.ts";
import { hashPassword, passwordProblem } from "../../../system/io/passwords.ts";
import type { EtcdCall, Service } from "../services/service.ts";
import type { Callers } from "./callers.ts";
import type { LocalNode } from "./local-node.ts";

type Methods<Prefix extends string> = Pick<Service<"Auth">, keyof Service<"Auth"> & `${Prefix}${string}`>;
/** Maps a change's failure modes to etcd errors. */
type Errors = Partial<Record<ErrorCode, KnownError>>;

const OF_USER: Errors = {
  principal_exists: "userExists",
  principal_not_found: "userNotFound",
  bad_value: "roleNotGranted",
};
const OF_ROLE: Errors = {
  principal_exists: "roleExists",
  principal_not_found: "roleNotFound",
  bad_value: "permissionNotGranted",
};

/** The permissions that etcd reports for the root role, whose own grants have no effect. */
const ALL_KEYS = { access: "read-write", start: EMPTY_BYTES, end: undefined } as const;

/** etcd's users are kvd's principals, and its root role is kvd's admin. */
export function authService(node: LocalNode, callers: Callers): Service<"Auth"> {
  const store = new Store(node, callers);
  return { ...authMethods(store, callers), ...userMethods(store), ...roleMethods(store, callers) };
}

function authMethods(store: Store, callers: Callers): Methods<"Auth"> {
  return {
    async Authenticate({ name, password }, call) {
      const token = await callers.logIn(
        { name, password, source: call.source, signal: call.signal },
        call.rights,
      );
      return { ...store.reply(call), token };
    },
    async AuthStatus(_, call) {
      const { revision: authRevision } = await store.read();
      return { ...store.reply(call), enabled: callers.checks(call.rights), authRevision };
    },
    async AuthEnable(_, call) {
      const table = await store.readAsAdmin(call);
      // An encrypted cluster also stores the flag, because an etcd restored from its snapshot relies on it.
      if (table.isAuthEnabled) return store.reply(call);
      if (callers.openPort !== undefined)
        throw new EtcdError(
          "FailedPrecondition",
          `kvd: authentication would not protect the data, because ${callers.openPort}; to protect only the etcd API, set etcd.partial_auth`,
        );
      const root = table.get(ROOT);
      if (root === undefined) throw etcdError("rootUserMissing");
      // etcdctl handles this error by granting the role, and scripts rely on that.
      if (!isUnrestricted(root)) throw etcdError("rootRoleMissing");
      return store.setAuth(call, true);
    },
    async AuthDisable(_, call) {
      const { isAuthEnabled } = await store.readAsAdmin(call);
      if (!callers.canBeUnchecked)
        throw new EtcdError(
          "FailedPrecondition",
          "kvd: an encrypted cluster always authenticates its clients; give each one a user or a certificate, or set etcd.trust_authority",
        );
      return isAuthEnabled ? store.setAuth(call, false) : store.reply(call);
    },
  };
}

function userMethods(store: Store): Methods<"User"> {
  return {
    async UserAdd({ name: id, password, options }, call) {
      await store.readAsAdmin(call);
      if (id === "") throw etcdError("userEmpty");
      const passwordHash = options?.noPassword ? "" : await hashOf(password);
      // A new verifier invalidates the certificates that kvadm has issued for an earlier user of this name.
      const verifier = keylessVerifier(randomBytes(VERIFIER_BYTES));
      const rights = { role: "none", prefix: EMPTY_BYTES, grants: [] } as const;
      return store.change(call, { kind: "add-principal", id, verifier, passwordHash, ...rights }, OF_USER);
    },
    async UserGet({ name }, call) {
      const user = (await (name === call.rights?.id ? store.read() : store.readAsAdmin(call))).get(name);
      if (user === undefined) throw etcdError("userNotFound");
      return { ...store.reply(call), roles: rolesOf(user) };
    },
    async UserList(_, call) {
      const users = (await store.readAsAdmin(call)).entries().map(([id]) => id);
      return { ...store.reply(call), users };
    },
    async UserDelete({ name }, call) {
      if ((await store.readAsAdmin(call)).get(name) === undefined) throw etcdError("userNotFound");
      if (name === ROOT) await store.protectRoot(call);
      return store.settle(call, call.port.execute({ kind: "principal-revoke", id: name }), OF_USER);
    },
    async UserChangePassword({ name: id, password, hashedPassword }, call) {
      const user = (await store.readAsAdmin(call)).get(id);
      if (user !== undefined && !isKeyless(user.verifier))
        throw new EtcdError(
          "FailedPrecondition",
          `kvd: ${id} has an access key, whose secret would still log in: replace it with kvadm key rotate ${id}, ` +
            `or set a password besides it with kvadm key update ${id} --password-file`,
        );
      // As in etcd, a user that was added without a password never gets one, and the call still succeeds.
      const hasNone = user !== undefined && user.passwordHash === undefined;
      if (hasNone) return store.change(call, { kind: "set-password", id, passwordHash: "" }, OF_USER);
      const isHashed = password === "" && hashedPassword !== "";
      const passwordHash = isHashed
        ? Buffer.from(hashedPassword, "base64").toString()
        : await hashOf(password);
      return store.change(call, { kind: "set-password", id, passwordHash }, OF_USER);
    },
    async UserGrantRole({ user: id, role: name }, call) {
      if ((await store.readAsAdmin(call)).get(id) === undefined) throw etcdError("userNotFound");
      return store.change(call, { kind: "give-role", id, name }, OF_ROLE);
    },
    async UserRevokeRole({ name: id, role: name }, call) {
      if (id === ROOT && name === ROOT) await store.protectRoot(call);
      return store.change(call, { kind: "take-role", id, name }, OF_USER);
    },
  };
}

function roleMethods(store: Store, { isEncrypted }: Callers): Methods<"Role"> {
  return {
    async RoleAdd({ name }, call) {
      await store.readAsAdmin(call);
      if (name === "") throw etcdError("roleEmpty");
      return store.change(call, { kind: "add-role", name }, OF_ROLE);
    },
    async RoleGet({ role }, call) {
      const table = await store.read();
      if (!table.get(call.rights?.id ?? "")?.roles?.includes(role)) await store.readAsAdmin(call);
      // An encrypted cluster's first admin has the root role, even if no request has granted it.
      const grants = table.role(role) ?? (isEncrypted && role === ROOT ? [] : undefined);
      if (grants === undefined) throw etcdError("roleNotFound");
      return { ...store.reply(call), perm: (role === ROOT ? [ALL_KEYS] : grants).map(permissionOf) };
    },
    async RoleList(_, call) {
      const roles = (await store.readAsAdmin(call)).roleNames();
      return { ...store.reply(call), roles };
    },
    async RoleDelete({ role: name }, call) {
      if (name === ROOT) await takeRootFromAll(store, call, isEncrypted);
      return store.change(call, { kind: "delete-role", name }, OF_ROLE);
    },
    async RoleGrantPermission({ name, perm }, call) {
      if (perm === undefined) throw etcdError("permissionNotGiven");
      if (!hasKeys(perm)) throw etcdError("invalidAuthManagement");
      const grant = grantOf(perm);
      if (grant.access === undefined) throw invalid("the permission must be READ, WRITE or READWRITE");
      return store.change(call, { kind: "add-grant", name, grant }, OF_ROLE);
    },
    RoleRevokePermission: (request, call) =>
      store.change(call, { kind: "delete-grant", name: request.role, ...exactInterval(request) }, OF_ROLE),
  };
}

/** The store revokes a deleted role from its users, but represents the root role as an admin's own permissions. */
async function takeRootFromAll(store: Store, call: EtcdCall, isEncrypted: boolean): Promise<void> {
  await store.protectRoot(call);
  const table = await store.read();
  if (table.role(ROOT) === undefined) return;
  for (const [id, user] of table.entries()) {
    // The first admin of an encrypted cluster keeps its permissions: they come from no role, and the cluster needs an admin.
    const isFirstAdmin = isEncrypted && !user.serial && !isKeyless(user.verifier);
    if (isUnrestricted(user) && !isFirstAdmin)
      await store.change(call, { kind: "take-role", id, name: ROOT }, OF_USER);
  }
}

async function hashOf(password: string): Promise<string> {
  if (password === "") return UNMATCHED_HASH;
  const problem = passwordProblem(password);
  if (problem !== undefined) throw invalid(problem);
  return hashPassword(password);
}

/** Reads the listener's copy of the principals, and changes them through the log. */
class Store {
  readonly #node: LocalNode;
  readonly #callers: Callers;

  constructor(node: LocalNode, callers: Callers) {
    this.#node = node;
    this.#callers = callers;
  }

  reply(call: EtcdCall): HeaderResponse {
    return { header: call.header(this.#node.view?.status.revision ?? 0) };
  }

  /** The table reflects all changes committed before this call. */
  async read(): Promise<ReadonlyPrincipals> {
    await this.#callers.refresh();
    return this.#node.table;
  }

  async readAsAdmin({ rights }: EtcdCall): Promise<ReadonlyPrincipals> {
    const table = await this.read();
    const caller = rights && !isTrusted(rights) && table.get(rights.id);
    if (this.#callers.checks(rights) && !(caller && isUnrestricted(caller)))
      throw etcdError("permissionDenied");
    return table;
  }

  /** As in etcd, root cannot lose its permissions while authentication is enabled. */
  async protectRoot(call: EtcdCall): Promise<void> {
    await this.readAsAdmin(call);
    if (this.#callers.checks(call.rights)) throw etcdError("invalidAuthManagement");
  }

  change(call: EtcdCall, change: AccessChange, errors: Errors = {}): Promise<HeaderResponse> {
    return this.settle(call, call.port.execute({ kind: "change-access", change }), errors);
  }

  /** Responds once the change is in effect on every listener. */
  async setAuth(call: EtcdCall, isEnabled: boolean): Promise<HeaderResponse> {
    const reply = await this.change(call, { kind: "set-auth", isEnabled });
    await this.#callers.outlastOtherTables();
    return reply;
  }

  /** Responds once the change is in effect on this listener. */
  async settle(
    call: EtcdCall,
    change: Promise<{ revision: number }>,
    errors: Errors,
  ): Promise<HeaderResponse> {
    const { revision } = await change.catch((error: unknown) => {
      const known = error instanceof KvdError && errors[error.failure.code];
      throw known ? etcdError(known) : error;
    });
    // The change is committed, even if the leader has since been lost.
    await this.#callers.refresh().catch(() => undefined);
    return { header: call.header(revision) };
  }
}

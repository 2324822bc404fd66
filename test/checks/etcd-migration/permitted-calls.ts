import { once } from "node:events";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { EtcdError, isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import {
  GrpcClient,
  type MethodName,
  type RequestOf,
} from "../../../src/system/etcd-protocol/grpc-client.ts";
import { RANGES } from "../../framework/etcd/rights.ts";
import { type Identity, ROLES } from "./random-site.ts";
import { ALL_KEYS } from "./random-trip.ts";

// Asks a server which calls an identity may make. No call changes anybody's rights.

const OPTIONS = { timeoutMs: 60_000 };
const KEYS = ["0", "aa", "ac", "b", "b/1", "c", "d"].map((text) => Buffer.from(text));
const OWN_LEASE = 99n;
/** A server gives these only to a caller that it has let in. */
const AFTER_PERMISSION = ["futureRevision", "userExists", "roleExists", "roleNotFound"] as const;

/** The keys of each lease. They lie in the ranges of the roles, and no put of `permittedCalls` touches them. */
export type Leases = ReadonlyMap<bigint, readonly string[]>;

/** Makes the leases and their keys, unless they exist. */
export async function grantLeases(root: GrpcClient, leases: Leases): Promise<void> {
  for (const [ID, keys] of leases) {
    const { TTL, keys: held } = await root.call("Lease.LeaseTimeToLive", { ID, keys: true });
    if (TTL < 0) await root.call("Lease.LeaseGrant", { ID, TTL: 9000 });
    if (held.length === keys.length) continue;
    for (const key of keys) await root.call("KV.Put", { key: Buffer.from(key), lease: ID });
  }
}

/** The yes or no for each call, by its title. `root` repairs the leases that a call has changed. */
export async function permittedCalls(
  identity: Identity,
  { url, root, leases }: { readonly url: string; readonly root: GrpcClient; readonly leases: Leases },
): Promise<ReadonlyMap<string, boolean>> {
  const client = new GrpcClient(url, identity.tls);
  const answers = new Map<string, boolean>();
  const ask: Ask = async (name, request, about = "") => {
    const isYes = await isPermitted(client, name, request);
    answers.set(`${name} ${about}`.trim(), isYes);
    return isYes;
  };
  const change: Ask = async (name, request, about) =>
    (await ask(name, request, about)) && grantLeases(root, leases).then(() => true);
  // etcd ends a connection that it refuses, and each further call would cost a handshake.
  const refusal = await client.call("Health.Check", {}, OPTIONS).then(() => "", String);
  const isConnected = !/no answer from|requires a valid client certificate/.test(refusal);
  answers.set("a connection", isConnected);
  if (!isConnected) {
    client.close();
    return answers;
  }
  for (const [call, isYes] of await permittedOverJson(identity, url)) answers.set(`JSON ${call}`, isYes);
  if (identity.password !== undefined) {
    const login = client.authenticate(identity.name, identity.password, OPTIONS);
    // etcd's clients go on without a token if authentication is off.
    const isIn = await login.then(
      () => true,
      (error: unknown) => isEtcdError(error, "authNotEnabled"),
    );
    answers.set("Auth.Authenticate", isIn);
    if (!isIn) {
      client.close();
      return answers;
    }
  }
  await askForKeys(ask, change);
  await ask("Lease.LeaseLeases", {});
  for (const [ID, keys] of leases) {
    await ask("Lease.LeaseKeepAlive", { ID }, `of [${keys}]`);
    await ask("Lease.LeaseTimeToLive", { ID }, `of [${keys}]`);
    await ask("Lease.LeaseTimeToLive", { ID, keys: true }, `with the keys [${keys}]`);
    for (const key of KEYS.slice(1, 4)) {
      const [requestPut, about] = [{ key, lease: ID }, `${key} beside [${keys}]`];
      await ask("KV.Txn", { failure: [{ requestPut }] }, `that may put ${about}`);
      if (await ask("KV.Put", requestPut, about)) await root.call("KV.Put", { key });
    }
    await change("Lease.LeaseRevoke", { ID }, `of [${keys}]`);
  }
  if (await ask("Lease.LeaseGrant", { ID: OWN_LEASE, TTL: 9000 })) {
    await root.call("KV.Put", { key: Buffer.from("ac/own"), lease: OWN_LEASE });
    await ask("Lease.LeaseKeepAlive", { ID: OWN_LEASE }, "of its own, with root's key");
    if (!(await ask("Lease.LeaseRevoke", { ID: OWN_LEASE }, "of its own, with root's key")))
      await root.call("Lease.LeaseRevoke", { ID: OWN_LEASE });
  }
  await askForManagement(ask, identity.name);
  client.close();
  return answers;
}

/** etcd's gateway for JSON has rules of its own for certificates. */
async function permittedOverJson(
  { name, password, tls }: Identity,
  url: string,
): Promise<Map<string, boolean>> {
  const answers = new Map<string, boolean>();
  const headers: Record<string, string> = {};
  const ask = async (path: string, body: object, about = ""): Promise<string> => {
    const { ca, cert, key } = tls ?? {};
    const sent = request(`${url}/v3/${path}`, { ca, cert, key, method: "POST", headers });
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    answers.set(`${path} ${about}`.trim(), response.statusCode === 200);
    return text(response);
  };
  await ask("cluster/member/list", {}, "before the login");
  // JSON cannot carry a password that is not UTF-8.
  const login =
    password !== undefined && !/\p{Surrogate}/u.test(password)
      ? await ask("auth/authenticate", { name, password })
      : "";
  const token = /"token":"([^"]+)"/.exec(login)?.[1];
  if (token !== undefined) headers["authorization"] = token;
  await ask("cluster/member/list", {});
  for (const key of KEYS.slice(1, 4)) await ask("kv/range", { key: key.toString("base64") }, `${key}`);
  return answers;
}

type Ask = <Name extends MethodName>(
  name: Name,
  request: RequestOf<Name>,
  about?: string,
) => Promise<boolean>;

async function askForKeys(ask: Ask, change: Ask): Promise<void> {
  for (const key of KEYS) {
    await ask("KV.Put", { key }, `${key}`);
    await ask("KV.Put", { key, prevKv: true }, `${key} with its previous value`);
    await ask(
      "KV.Txn",
      { failure: [{ requestTxn: { success: [{ requestPut: { key } }] } }] },
      `that may put ${key}`,
    );
  }
  await ask("Lock.Unlock", { key: Buffer.from("ac/lock") });
  for (const keys of [...RANGES, ALL_KEYS, { key: Buffer.from("ac"), rangeEnd: Buffer.from("ac") }]) {
    const about = JSON.stringify([keys.key, keys.rangeEnd].map((bound) => Buffer.from(bound).toString()));
    await ask("KV.Range", { ...keys, countOnly: true }, about);
    await ask("KV.Txn", { compare: [keys] }, `that compares ${about}`);
    await ask("Watch.Watch", { createRequest: keys }, about);
    await change("KV.DeleteRange", keys, about);
  }
}

async function askForManagement(ask: Ask, name: string): Promise<void> {
  await ask("KV.Compact", { revision: 2 ** 50 });
  for (const method of ["Status", "Hash", "HashKV", "Defragment", "Snapshot", "Alarm"] as const)
    await ask(`Maintenance.${method}`, {});
  await ask("Maintenance.Alarm", { action: "DEACTIVATE", alarm: "NOSPACE", memberID: 1n }, "disarm");
  await ask("Cluster.MemberList", {});
  for (const method of ["AuthStatus", "UserList", "RoleList"] as const) await ask(`Auth.${method}`, {});
  await ask("Auth.UserGet", { name: "root" }, "root");
  if (name !== "admin") await ask("Auth.UserGet", { name }, "itself");
  for (const role of ROLES) await ask("Auth.RoleGet", { role }, role);
  await ask("Auth.UserAdd", { name: "root", options: { noPassword: true } });
  await ask("Auth.UserGrantRole", { user: "root", role: "missing" });
  await ask("Auth.RoleAdd", { name: "r1" });
  await ask("Auth.RoleDelete", { role: "missing" });
  await ask("Auth.RoleGrantPermission", { name: "missing", perm: ALL_KEYS });
}

/** Goes by the first response. */
async function isPermitted<Name extends MethodName>(
  client: GrpcClient,
  name: Name,
  request: RequestOf<Name>,
): Promise<boolean> {
  const stream = client.stream(name, OPTIONS);
  stream.send(request);
  if (name !== "Watch.Watch") stream.end();
  try {
    let isYes = false;
    for await (const response of stream) {
      isYes = !(response as { readonly canceled?: boolean }).canceled;
      if (name === "Watch.Watch") break;
    }
    return isYes;
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code === "DeadlineExceeded") throw error;
    return AFTER_PERMISSION.some((known) => isEtcdError(error, known));
  }
}

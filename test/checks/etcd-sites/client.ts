// Runs in a host's network: `client.js PKI URL[,URL...] [VALUE [users]]`. It prints what each client may do at each URL, and the
// value of a key. With VALUE, root writes that first; with `users`, it also turns on authentication.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { EtcdError, isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { until } from "../../framework/until.ts";
import { CLIENTS } from "./pki.ts";

const [pki = "", urls = "", value, users] = process.argv.slice(2);
const OPTIONS = { timeoutMs: 60_000 };
const KEY = Buffer.from("/app/state");

async function as<Value>(
  url: string,
  file: string,
  user: string,
  use: (client: GrpcClient) => Promise<Value>,
): Promise<Value> {
  const pem = file === "" ? undefined : readFileSync(join(pki, `${file}.pem`));
  const { hostname, port } = new URL(url);
  const target = { host: hostname.replaceAll(/[[\]]/g, ""), port: Number(port), ALPNProtocols: ["h2"] };
  const createConnection = () =>
    connect({ ...target, ...(pem && { cert: pem, key: pem }), rejectUnauthorized: false });
  const client = new GrpcClient(url, url.startsWith("https") ? { createConnection } : {});
  try {
    if (user !== "")
      await client.authenticate(user, "secret", OPTIONS).catch((error: unknown) => {
        if (!isEtcdError(error, "authNotEnabled")) throw error;
      });
    return await use(client);
  } finally {
    client.close();
  }
}

async function addUsers(client: GrpcClient): Promise<void> {
  const perm = { permType: "READWRITE", key: Buffer.from("/app/"), rangeEnd: Buffer.from("/app0") } as const;
  await client.call("Auth.RoleAdd", { name: "app" });
  await client.call("Auth.RoleGrantPermission", { name: "app", perm });
  for (const name of ["root", "app"]) {
    await client.call("Auth.UserAdd", { name, password: "secret" });
    await client.call("Auth.UserGrantRole", { user: name, role: name });
  }
  await client.call("Auth.AuthEnable", {});
}

async function rightsOf(client: GrpcClient): Promise<string> {
  const calls = {
    read: () => client.call("KV.Range", { key: KEY }, OPTIONS),
    write: () => client.call("KV.Put", { key: Buffer.from("/app/probe") }, OPTIONS),
    other: () => client.call("KV.Put", { key: Buffer.from("/other") }, OPTIONS),
    users: () => client.call("Auth.UserList", {}, OPTIONS),
  };
  const allowed = [];
  for (const [name, call] of Object.entries(calls)) allowed.push(await call().then(() => name, refused));
  return allowed.join(" ").trim();
}

const refused = (error: unknown) => (error instanceof EtcdError ? "" : Promise.reject(error));
const [first = "", ...others] = urls.split(",");
const asRoot = <Value>(use: (client: GrpcClient) => Promise<Value>) =>
  until("the store serves", () => as(first, "root", "root", use).catch(() => undefined), OPTIONS.timeoutMs);

if (value !== undefined)
  await asRoot((client) =>
    client.call("KV.Put", { key: KEY, value: Buffer.from(value) }, { timeoutMs: 5_000 }),
  );
if (users !== undefined) await as(first, "root", "", addUsers);
const { kvs } = await asRoot((client) => client.call("KV.Range", { key: KEY }, { timeoutMs: 5_000 }));
const rights: Record<string, string> = {};
for (const file of first.startsWith("https") ? ["", ...Object.keys(CLIENTS)] : [""])
  for (const user of ["", "app"])
    rights[`${file || "no"} certificate, ${user || "no"} password`] = await as(
      first,
      file,
      user,
      rightsOf,
    ).catch(refused);
for (const url of others) rights[url] = await as(url, "root", "root", rightsOf).catch(refused);
console.log(JSON.stringify({ value: String(kvs[0]?.value), rights }));

import { readFileSync } from "node:fs";
import { request } from "node:http";
import { request as secureRequest } from "node:https";
import t from "tap";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { until } from "../framework/until.ts";

const { cluster, etcd, client } = await ownEtcdApi(t, { nodes: 2, isEncrypted: true });
const web = newToken("web");
const WEB = formatToken(web);
const ADMIN = readFileSync(cluster.keyFile!, "utf8").trim().split("\n").at(-1)!;
/** Only Linux has more than one address on loopback by default. */
const CALLER = process.platform === "linux" ? "127.0.0.9" : "127.0.0.1";
await client.createPrincipal("web", { role: "read-write", prefix: "web/", verifier: verifierOf(web) });
const follower = (await client.status(cluster.addresses()[0]!)).role === "leader" ? 1 : 0;
const { kvadm } = cluster;

function http(
  token: string,
  method: string,
  path: string,
): Promise<{ status: number | undefined; text: string }> {
  const headers = { authorization: `Bearer ${token}`, "x-forwarded-for": "192.0.2.1" };
  return new Promise((resolve, reject) => {
    const sent = request(`${cluster.urls()[follower]}${path}`, { method, headers, localAddress: CALLER });
    sent.on("error", reject).end();
    sent.on("response", async (got) =>
      resolve({ status: got.statusCode, text: (await got.toArray()).join("") }),
    );
  });
}

const json = async (path: string) => JSON.parse((await http(ADMIN, "GET", path)).text);

t.test("a range delete through HTTP or the etcd API has its caller's name and address", async (t) => {
  await client.putAll([
    ["web/a\x1b[2J/1", "v"],
    ["door/1", "v"],
    ["txn/1", "v"],
  ]);
  await until(
    "the follower knows the principal",
    async () => (await http(WEB, "GET", "/v1/kv?prefix=web/")).status === 200,
  );
  t.match(await http(WEB, "DELETE", "/v1/kv?prefix=web/a%1B[2J/&confirm=1"), { status: 200 });
  await new Promise((resolve, reject) => {
    const ca = readFileSync(cluster.certificateFiles!.authority);
    const how = { method: "POST", headers: { authorization: ADMIN }, localAddress: CALLER, ca };
    secureRequest(`${cluster.etcdUrls()[follower]}/v3/kv/deleterange`, how, (got) => resolve(got.toArray()))
      .on("error", reject)
      .end(JSON.stringify({ key: btoa("door/"), range_end: btoa("door0") }));
  });
  const requestDeleteRange = { key: Buffer.from("txn/"), rangeEnd: Buffer.from("txn0") };
  await etcd.call("KV.Txn", { success: [{ requestDeleteRange }] });
  const first = await json("/v1/audit?what=delete-range&since=1h&limit=2&timeout=30s");
  t.match(first, {
    entries: [
      { start: "txn/", who: "admin" },
      { start: "door/", source: CALLER },
    ],
    more: true,
    next: /&timeout=30s/,
  });
  t.match(await json(first.next), { entries: [{ who: "web", source: CALLER, count: 1 }], next: null });
  const { stdout } = await kvadm("audit", "--who", "web");
  t.match(
    stdout,
    /^TIME +WHO +FROM +WHAT +DETAIL\n.* web .* delete-range +1 key with the prefix .*, at revision \d+\n$/,
  );
  t.notMatch(stdout, "\x1b");
});

t.test("only admins see the trail, the load and the principals", async (t) => {
  for (const path of ["/v1/audit", "/v1/load", "/v1/principals"])
    t.match(await http(WEB, "GET", path), { status: 403 }, path);
  t.match(await json("/v1/principals"), {
    principals: [{ id: "admin" }, { id: "web", prefix: "web/" }],
    count: 2,
  });
  t.match(await http(ADMIN, "GET", "/v1/audit?since=soon"), { status: 400 });
  t.match(await kvadm("audit", "--since", "soon"), { status: 2 });
});

t.test("the load names the principals of HTTP and of the etcd API", async (t) => {
  const load = await until("both are in one report", async () => {
    await http(WEB, "GET", "/v1/kv/web/k");
    await etcd.call("KV.Range", { key: Buffer.from("door/k") });
    const { rows, silent } = JSON.parse((await kvadm("top", "--by", "principal", "-o", "json")).stdout);
    const readers = rows.flatMap((row: { name: string; reads_per_s: number }) =>
      row.reads_per_s > 0 ? row.name : [],
    );
    return readers.includes("web") && readers.includes("admin") && silent.length === 0 && readers;
  });
  t.ok(load);
  t.match(await kvadm("top", "--by", "prefix"), { status: 0, stdout: /\nPREFIX +READ\/S.*\n\(total\) /s });
  t.match(await kvadm("top", "--depth", "2"), { status: 2 });
  t.match(await json("/v1/load?by=key"), { by: "key", total: { reads_per_s: Number } });
  t.match(
    (await http(ADMIN, "GET", "/metrics")).text,
    /^kvd_principal_writes_total\{principal="web"\} [1-9]/m,
  );
  const { text: anonymous } = await http("", "GET", "/metrics");
  t.match(anonymous, /^kvd_principal_writes_total\{principal="\(others\)"\} [1-9]/m);
  t.notMatch(anonymous, /"(?:web|admin)"/);
});

t.test("the list of locks has holders and waiters, and no other leased key", async (t) => {
  const [{ leaseId }, other] = await Promise.all([
    client.grantLease({ ttlMs: 600_000 }),
    client.grantLease({ ttlMs: 600_000 }),
  ]);
  await client.putAll(
    Array.from({ length: 1_000 }, (_, index) => [`held/${index}`, "", { leaseId }] as const),
  );
  const claim = await client.claimLock("jobs/nightly", other.leaseId);
  t.match(await json("/v1/locks"), {
    count: 1,
    more: false,
    locks: [{ name: "jobs/nightly", fencing_token: claim?.token, waiting: 0 }],
  });
});

import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { until } from "../framework/until.ts";

const {
  cluster,
  client: admin,
  url: etcdUrl,
} = await ownEtcdApi(t, { nodes: 1, isEncrypted: true, hasHttp: true });
const keyOf = (id: string) => join(cluster.dir, `${id}.key`);
const create = (id: string, ...flags: string[]) =>
  cluster.kvadm("key", "create", "--id", id, "--out", keyOf(id), ...flags);
const endOf = async (items: AsyncIterable<unknown>) =>
  Array.fromAsync(items).then(
    () => "ended",
    ({ message }: Error) => message,
  );

await t.test("an expired key stops on every interface, and its open watches end", async (t) => {
  const pem = join(cluster.dir, "job.pem");
  const ca = ["--ca", join(cluster.dir, "secrets")];
  t.match(await create("job", "--ttl", "12s", "--cert", pem, ...ca), { status: 0 });
  const clients = [
    await cluster.client({ keyFile: keyOf("job") }),
    await cluster.client({ keyFile: keyOf("job"), endpoints: [{ host: cluster.urls()[0]!, port: 0 }] }),
  ];
  const headers = {
    Authorization: `Bearer ${readFileSync(keyOf("job"), "utf8").trim()}`,
    Accept: "text/event-stream",
  };
  const tls = {
    ca: readFileSync(cluster.certificateFiles!.authority),
    cert: readFileSync(pem),
    key: readFileSync(pem),
  };
  const etcd = new GrpcClient(etcdUrl, tls);
  t.teardown(() => etcd.close());
  const key = Buffer.from("a");
  const watchOverHttp = () => fetch(`${cluster.urls()[0]}/v1/watch?key=a`, { headers });
  const [response] = await Promise.all([
    watchOverHttp(),
    etcd.call("KV.Range", { key }),
    ...clients.map((one) => one.get(key)),
  ]);
  t.equal(response.status, 200);
  const stream = etcd.stream("Watch.Watch");
  stream.send({ createRequest: { key } });
  const [, , ...ends] = await Promise.all([
    response.text(),
    endOf(stream),
    ...clients.map((one) => endOf(one.watch({ key }))),
  ]);
  for (const end of ends) t.match(end, /revoked|does not recognize/);
  await until("it is removed", async () =>
    (await admin.principals()).principals.every(({ id }) => id !== "job"),
  );
  t.equal((await watchOverHttp()).status, 401);
  await t.rejects(etcd.call("KV.Range", { key }));
  t.match((await cluster.kvadm("audit")).stdout, /removed the expired key job/);
});

await t.test("ls shows the expiry and the creator, and revoke names what a key created", async (t) => {
  await create("laptop", "--role", "admin", "--ttl", "1h");
  await create("child", "--key-file", keyOf("laptop"));
  t.match(
    (await cluster.kvadm("key", "ls")).stdout,
    /\nchild .* - +laptop\nlaptop .* \d{4}-\d\d-\d\dT[\d:]+Z +admin\n/,
  );
  t.match(await create("laptop", "--role", "admin", "--if-missing"), {
    status: 8,
    stderr: /exists, but expires/,
  });
  t.match(await cluster.kvadm("key", "revoke", "admin"), { stderr: /admin is the last admin/ });
  await t.rejects(admin.revokePrincipal("admin"), /the last admin/);
  t.match(await cluster.kvadm("key", "revoke", "laptop"), {
    status: 0,
    stderr: /created under the id laptop.*: child\n/,
  });
});

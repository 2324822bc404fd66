import t from "tap";
import { withAccess } from "../../../src/client/arguments/access.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

const at = (host: string, port = 7400) => ({ host, port });
const given = (variables: Readonly<Record<string, string>>) => (name: string) => variables[name];

t.test("endpoints are addresses, names, or several in one text", async (t) => {
  const none = given({ KVD_ENDPOINTS: "elsewhere", KVD_KEY_FILE: "admin.key" });
  const all = [at("db1.example"), at("::1", 7401)];
  for (const endpoints of [
    all,
    ["db1.example", "[::1]:7401"],
    [at("db1.example"), "[::1]:7401"],
    " db1.example,[::1]:7401\r",
    "db1.example, [::1]:7401,",
  ])
    t.same(withAccess({ endpoints, timeoutMs: 5 }, none), { endpoints: all, timeoutMs: 5 });
});

t.test("without endpoints the environment names the cluster, and the key for it", async (t) => {
  const variables = { KVD_ENDPOINTS: "db1.example:7402,db2.example", KVD_KEY_FILE: "admin.key" };
  const endpoints = [at("db1.example", 7402), at("db2.example")];
  t.same(withAccess({}, given(variables)), { endpoints, keyFile: "admin.key" });
  t.same(withAccess({ key: "web.secret" }, given(variables)), { endpoints, key: "web.secret" });
  t.same(withAccess({}, given({})), { endpoints: [at("127.0.0.1")] }, "or the default port of this host");
  t.equal(withAccess({}, given({ KVD_KEY_FILE: "admin.key" })).keyFile, "admin.key");
  t.throws(() => withAccess({}, given({ KVD_ENDPOINTS: "46119" })), /KVD_ENDPOINTS: .*'46119' is not HOST/);
});

t.test("a host name that does not resolve leaves the other endpoints usable", async (t) => {
  const { world, nodes } = threeNodes();
  const endpoints = [at("gone.invalid"), nodes[0].address];
  const client = world.client({ endpoints }, (host, done) => done(host === "gone.invalid" ? [] : [host]));
  t.match(await world.resolve(client.put("a", "1")), { revision: 1 });
  client.close();
});

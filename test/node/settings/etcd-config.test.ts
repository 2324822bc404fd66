import t from "tap";
import { loadConfig } from "../../../src/node/settings/config.ts";
import { etcdOf, etcdUrlOf } from "../../../src/node/settings/etcd-config.ts";

const TLS = { cert: "a.pem", key: "a.pem" };
const MEMBER = { host: "10.0.0.1", port: 7400 };

const settingOf = (flags: Readonly<Record<string, string>>) =>
  loadConfig({ file: undefined, environment: {}, flags: { data_dir: "/d", ...flags } }).config.etcd;

t.test("the etcd listener is off until it has an address", async (t) => {
  t.equal(settingOf({}), undefined);
  t.equal(settingOf({ "etcd.listen": "off", "etcd.advertise": "a:1" }), undefined);
  t.throws(() => settingOf({ "etcd.listen": "2379" }), /etcd.listen: must be IP:PORT or off/);
  t.equal(settingOf({ "etcd.listen": "127.0.0.1:1", "etcd.version": "3.6.5" })?.version, "3.6.5");
  t.throws(() => settingOf({ "etcd.version": "3.6" }), /etcd.version: a version such as/);
  t.throws(
    () => settingOf({ "etcd.max_txn_ops": "1000000" }),
    /etcd.max_txn_ops: must be an integer from 1 to/,
  );
  t.throws(() => settingOf({ "etcd.advertise": "https://a:1" }), /etcd.advertise: HOST:PORT is required/);
});

t.test("beyond loopback the etcd listener needs principals and TLS", async (t) => {
  const everywhere = settingOf({ "etcd.listen": "0.0.0.0:2379" });
  t.throws(() => settingOf({ "etcd.listen": "0.0.0.0:2379", security: "plain" }), /only on loopback/);
  t.throws(() => etcdOf(everywhere, false, TLS), /only on loopback/);
  t.throws(() => etcdOf(everywhere, true, undefined), /needs TLS on a non-loopback address; .*kvadm cert/);
  t.equal(etcdOf(everywhere, true, TLS)?.tls, TLS);
  t.ok(etcdOf(settingOf({ "etcd.listen": "localhost:2379" }), false, undefined));
});

t.test("one setting opens the etcd listener without TLS, but never without principals", async (t) => {
  const flags = { "etcd.listen": "0.0.0.0:2379", "etcd.plain_http": "on" };
  for (const tls of [undefined, TLS])
    t.equal(etcdUrlOf(etcdOf(settingOf(flags), true, tls)!, MEMBER), "http://10.0.0.1:2379");
  t.throws(() => etcdOf(settingOf(flags), false, undefined), /only on loopback/);
  t.throws(() => settingOf({ ...flags, "etcd.client_cert": "required" }), /cannot present a certificate/);
});

t.test("clients are told an address that they can reach", async (t) => {
  const urlOf = (listen: string, more = {}) =>
    etcdUrlOf(etcdOf(settingOf({ "etcd.listen": listen, ...more }), true, TLS)!, MEMBER);
  t.equal(urlOf("0.0.0.0:2379"), "https://10.0.0.1:2379");
  t.equal(urlOf("[::]:2379"), "https://10.0.0.1:2379");
  t.equal(urlOf("[::1]:2379"), "https://[::1]:2379");
  t.equal(urlOf("0.0.0.0:2379", { "etcd.advertise": "n1.test:443" }), "https://n1.test:443");
});

t.test("an etcd listener demands or trusts certificates only if it can check them", async (t) => {
  const listen = { "etcd.listen": "127.0.0.1:1" };
  const trusting = { ...listen, "etcd.trust_authority": "yes" };
  t.throws(
    () => settingOf(trusting),
    /etcd.client_cert: must be required or unnamed with etcd.trust_authority/,
  );
  const demanding = settingOf({ ...trusting, "etcd.client_cert": "required" });
  t.throws(() => etcdOf(demanding, true, TLS), /no CA/);
  t.match(etcdOf(demanding, true, { ...TLS, ca: "ca.pem" }), {
    clientCert: "required",
    trustsAuthority: true,
  });
  t.match(settingOf(listen), { clientCert: "optional", trustsAuthority: false });
});

import assert from "node:assert/strict";
import { ETCD_LISTENERS, NODES, type NodeName } from "./kvd-cluster.ts";
import { onAll, PackagedHost } from "./packaged-host.ts";
import { hasRole, startMember } from "./patroni.ts";
import { ADDRESSES, eventually, type Line, type Site } from "./site.ts";

const USERS = [
  "user add root:toor",
  "user grant-role root root",
  "user add patroni:secret",
  "role add service",
  "role grant-permission service readwrite /service/ --prefix",
  "user grant-role patroni service",
  "auth enable",
];

/** Patroni keeps its primary while an etcd with passwords, set up as Debian does it, migrates to kvd and back. */
export async function checkSwappedPatroni(site: Site): Promise<void> {
  const hosts = await etcdHosts(site);
  const target = `--endpoints=https://${ETCD_LISTENERS[0]} --cacert=ca.crt --dial-timeout=60s --command-timeout=60s`;
  const etcdctl = (...line: Line) => site.run("apps", `etcdctl ${target}`, ...line);
  const startEtcd = () => onAll(hosts, (host) => host.run("systemctl enable --now etcd"));
  await startEtcd();
  for (const line of USERS) await etcdctl(line);
  const login = { cacert: "ca.crt", username: "patroni", password: "secret" };
  const primary = await startMember(site, "db1", "primary", login);
  await startMember(site, "db2", "replica", login);
  const patronictl = (verb: string) => site.run("apps", `patronictl -c db1.yaml ${verb} --wait`);
  const asPatroni = (line: string) => etcdctl("--user=patroni:secret", line);
  const lock = async () =>
    (await asPatroni("get /service/check/leader -w fields")).match(/^"(CreateRevision|Value|Lease)".*/gm);
  const before = await lock();
  assert.equal(before?.length, 3);
  site.say("db1 is the primary on etcd, and db2 its replica");

  const [first, ...others] = hosts;
  console.log(await first.run("kvadm migrate plan /etc/default/etcd --user root:toor --out prod"));
  for (const host of others) await first.copyTo(host, "prod");
  const migrations = {
    kvd: () =>
      onAll(hosts, (host) =>
        host
          .run("systemctl disable --now etcd")
          .then(() => host.run("kvadm migrate run prod --ignore dry-run")),
      ),
    etcd: () => onAll(hosts, (host) => host.run("kvadm migrate rollback prod")).then(startEtcd),
  };
  for (const [name, migration] of Object.entries(migrations)) {
    await patronictl("pause");
    await migration();
    assert.deepEqual(await lock(), before);
    await patronictl("resume");
    const logged = primary.log().length;
    await eventually("db1 renews its lock", async () =>
      /INFO: no action.*the leader with the lock/.test(primary.log().slice(logged)),
    );
    assert.deepEqual(await lock(), before);
    assert.doesNotMatch(primary.log(), /demot/i);
    assert.ok(await hasRole(site, "db2", "replica"));
    await assert.rejects(asPatroni("get /other"), /permission denied/);
    await assert.rejects(etcdctl("--user=patroni:wrong get /service/"), /authentication failed/);
    site.say(`on ${name}, db1 holds the same lock with the same lease, password and rights`);
  }
}

/** Each has a certificate whose file name cannot be guessed from another's. */
async function etcdHosts(site: Site): Promise<readonly [PackagedHost, PackagedHost, PackagedHost]> {
  const issue = (path: string, ...more: Line) =>
    site.run(
      "apps",
      "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc",
      `-keyout ${path}.key -out ${path}.crt`,
      ...more,
    );
  await issue("ca", "-subj /CN=etcd-ca");
  const install = async (node: NodeName): Promise<PackagedHost> => {
    const host = await PackagedHost.install(site, node);
    const [address, pair] = [ADDRESSES[node], `/etc/etcd/host${ADDRESSES[node].at(-1)}`];
    await host.run("install -d -o etcd -m 0700 /etc/etcd /var/lib/etcd");
    await issue(
      host.path(pair),
      "-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE",
      `-subj /CN=etcd -addext subjectAltName=IP:${address}`,
    );
    await host.run("chown -R etcd /etc/etcd");
    const variables = {
      NAME: node,
      LISTEN_CLIENT_URLS: `https://${address}:2379`,
      ADVERTISE_CLIENT_URLS: `https://${address}:2379`,
      LISTEN_PEER_URLS: `http://${address}:2380`,
      INITIAL_ADVERTISE_PEER_URLS: `http://${address}:2380`,
      INITIAL_CLUSTER: NODES.map((one) => `${one}=http://${ADDRESSES[one]}:2380`),
      CERT_FILE: `${pair}.crt`,
      KEY_FILE: `${pair}.key`,
    };
    host.write(
      "etc/default/etcd",
      Object.entries(variables)
        .map(([name, value]) => `ETCD_${name}="${value}"\n`)
        .join(""),
    );
    const unit = [
      "User=etcd",
      "Environment=ETCD_DATA_DIR=/var/lib/etcd/default",
      "EnvironmentFile=/etc/default/etcd",
      "ExecStart=etcd",
    ];
    host.write("etc/systemd/etcd.service", `[Service]\n${unit.join("\n")}\n`);
    return host;
  };
  return Promise.all([install("n1"), install("n2"), install("n3")]);
}

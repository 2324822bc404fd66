import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AUTHORITY, ETCD_LISTENERS, KvdCluster, NODES, TOKEN } from "./kvd-cluster.ts";
import { ADDRESSES, type Daemon, eventually, type Site } from "./site.ts";

type Database = "db1" | "db2";

const VERSIONS = "/usr/lib/postgresql";
/** Debian's directory of PostgreSQL's programs. */
export const POSTGRES_BIN = join(
  VERSIONS,
  (existsSync(VERSIONS) && readdirSync(VERSIONS).at(-1)) || "",
  "bin",
);
/** Patroni's defaults, but for a shorter loop. */
const TIMES = { ttl: 30, loop_wait: 2, retry_timeout: 10 };
/** By then a primary that cannot renew its lease has demoted itself. */
const OUTAGE_MS = 1000 * (TIMES.retry_timeout + 3 * TIMES.loop_wait);

/** A primary and a replica, which reach the JSON gateway over TLS with a name and a password. */
export async function checkPatroni(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  await site.run("apps", `chmod a+rX . prod ${AUTHORITY}`);
  const [username, password] = site.read(TOKEN).trim().split(".");
  const login = { cacert: AUTHORITY, username, password };
  const primary = await startMember(site, "db1", "primary", login);
  await sql(site, "db1", "create table kept as select 42 as answer");
  await startMember(site, "db2", "replica", login);
  site.say("db1 is the primary, and db2 its replica");
  // Patroni uses one etcd listener at a time. So each node dies once, and one of them is the leader then.
  const leader = await kvd.leader();
  for (const node of [leader, ...NODES.filter((other) => other !== leader)]) {
    await kvd.kill(node);
    await sleep(OUTAGE_MS);
    assert.doesNotMatch(primary.log(), /demot/i);
    assert.ok(await hasRole(site, "db1", "primary"), "db1 is still the primary");
    await kvd.startNode(node);
    site.say(`db1 stayed the primary while ${node} was dead`);
  }
  site.network.unplug("db1");
  await eventually("db2 takes over", () => hasRole(site, "db2", "primary"));
  assert.equal(await sql(site, "db2", "select answer from kept"), "42\n");
  assert.match(primary.log(), /demot/i);
  site.say("db1 was unplugged and demoted itself; db2 took over, with the data");
}

/** `login` has further settings of the section `etcd3`. */
export async function startMember(site: Site, name: Database, role: string, login: object): Promise<Daemon> {
  await site.run(name, `install -d -o postgres ${name}`);
  site.write(`${name}.yaml`, JSON.stringify(settingsOf(site, name, login)));
  const daemon = site.start(
    name,
    name,
    `setpriv --reuid postgres --regid postgres --init-groups patroni ${name}.yaml`,
  );
  await eventually(`${name} is the ${role}`, () => {
    daemon.demandRunning();
    return hasRole(site, name, role);
  });
  return daemon;
}

function settingsOf(site: Site, name: Database, login: object): object {
  const home = join(site.directory, name);
  const at = (port: number) => ({ listen: `0.0.0.0:${port}`, connect_address: `${ADDRESSES[name]}:${port}` });
  const trusted = ["local all all trust", "host all all all trust", "host replication all all trust"];
  return {
    scope: "check",
    name,
    etcd3: { hosts: ETCD_LISTENERS.join(","), protocol: "https", ...login },
    restapi: at(8008),
    bootstrap: { dcs: TIMES, initdb: ["no-sync"], pg_hba: trusted },
    postgresql: {
      ...at(5432),
      data_dir: join(home, "data"),
      bin_dir: POSTGRES_BIN,
      pgpass: join(home, "pgpass"),
      authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
      parameters: { unix_socket_directories: home, fsync: "off" },
    },
  };
}

export async function hasRole(site: Site, name: Database, role: string): Promise<boolean> {
  return (await site.httpStatus(`http://${ADDRESSES[name]}:8008/${role}`)) === 200;
}

function sql(site: Site, name: Database, statement: string): Promise<string> {
  return site.run("apps", [join(POSTGRES_BIN, "psql")], `-At -U postgres -h ${ADDRESSES[name]} -c`, [
    statement,
  ]);
}

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { observe } from "../../../../src/tools/migration/deployment/etcd-process.ts";
import { formatRecord, recordName } from "../../../../src/tools/migration/deployment/etcd-record.ts";
import { ownEtcd } from "../../../../src/tools/migration/deployment/own-etcd.ts";
import { isInstalled } from "../../../framework/processes/processes.ts";
import { until } from "../../../framework/until.ts";

const directory = mkdtempSync(join(tmpdir(), "kvd-own-"));
t.teardown(() => rmSync(directory, { recursive: true }));
const at = (name: string) => join(directory, name);

const memberOf = (name: string) => ({
  name,
  etcd_name: name,
  peer_url: `http://${name}.test:2380`,
  endpoint: `${name}.test:7400`,
  is_assumed: false,
  data_dir: "/planned",
  settings: {},
});
const [a, b] = [memberOf("a"), memberOf("b")];
const source = at("etcd.env");
const plan = {
  directory,
  source,
  unit: "kvd-test.service",
  members: [a, b],
  ignored_flags: [],
  settings: {},
  etcd_member_ids: ["1", "2"],
};
const search = { plan, etcdConfig: undefined };

t.test("without a record, a machine goes by its file, and never by another member's", async (t) => {
  writeFileSync(source, "ETCD_NAME=a\nETCD_DATA_DIR=/changed\nETCD_WARP=on\n");
  t.match(await ownEtcd(search, a, "back to etcd"), {
    member: { data_dir: "/changed" },
    blocking: [{ flag: "warp" }],
  });
  t.match(await ownEtcd(search, b, "back to etcd"), { member: b, blocking: { length: 0 } });
  await t.rejects(
    ownEtcd({ plan, etcdConfig: source }, b, "to kvd"),
    /configuration of a: specify the one for b/,
  );
  await t.rejects(observe(`${process.pid}`), /no etcd is running as process/);
});

const canMount = spawnSync("unshare", ["-rm", "true"]).status === 0;
const skip = !(isInstalled("etcd") && canMount) && "needs etcd and namespaces";

t.test("a process shows its flags and the host's paths, and its record outlasts it", { skip }, async (t) => {
  const [client, peer] = (await freePorts(2, "tcp")).map((port) => `http://127.0.0.1:${port}`);
  for (const name of ["volume", "inside"]) mkdirSync(at(name));
  const config = `name: a\nlisten-client-urls: ${client}\nadvertise-client-urls: ${client}\nlisten-peer-urls: ${peer}\nmax-txn-ops: 0x100\n`;
  writeFileSync(at("volume/etcd.yml"), config);
  const script =
    "mount --bind volume inside && cd inside && ETCD_CONFIG_FILE=etcd.yml exec etcd --max-txn-ops=5";
  const etcd = spawn("unshare", ["-rm", "sh", "-c", script], { cwd: directory, stdio: "ignore" });
  t.teardown(() => etcd.kill("SIGKILL"));
  await until("etcd serves", () => fetch(`${client}/health`).catch(() => undefined), 60_000);
  const observed = await observe(`${etcd.pid}`);
  t.strictSame([observed.flags.get("data-dir"), observed.remarks], [at("volume/a.etcd"), []]);
  writeFileSync(at(recordName(a)), formatRecord(observed, []));

  const later = new Date(Date.now() + 60_000);
  utimesSync(at("volume/etcd.yml"), later, later);
  t.match(await ownEtcd(search, a, "to kvd"), {
    running: {},
    blocking: [{ flag: "config-file", note: /has changed since etcd read it/ }],
  });
  writeFileSync(at("other.env"), "ETCD_MAX_TXN_OPS=7\n");
  const named = await ownEtcd({ plan, etcdConfig: at("other.env") }, a, "to kvd");
  t.match(named.blocking.at(-1), { flag: "max-txn-ops", note: /but the running etcd does not/ });

  etcd.kill();
  await once(etcd, "exit");
  rmSync(at("volume/etcd.yml"));
  const recorded = { data_dir: at("volume/a.etcd"), settings: { "etcd.max_txn_ops": "256" } };
  t.match(
    await ownEtcd(search, a, "to kvd"),
    { member: recorded, blocking: { length: 0 } },
    "an older file does not count",
  );
  writeFileSync(source, "ETCD_NAME=a\nETCD_LOG_LEVEL=warn\n");
  utimesSync(source, later, later);
  const [forth, back] = [await ownEtcd(search, a, "to kvd"), await ownEtcd(search, a, "back to etcd")];
  t.match(
    forth.member.settings,
    { ...recorded.settings, log_level: "warn" },
    "a newer one adds to the record",
  );
  t.equal(back.member.settings["etcd.max_txn_ops"], undefined, "and replaces it on the way back");
});

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import t from "tap";
import { readEtcdFlags } from "../../../../src/tools/migration/move/etcd-flags.ts";
import { withOwnFlags } from "../../../../src/tools/migration/move/member-setup.ts";

const directory = mkdtempSync(join(tmpdir(), "kvd-setup-"));
t.teardown(() => rmSync(directory, { recursive: true }));

function saved(name: string, text: string): string {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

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
const source = saved("etcd.env", "ETCD_NAME=a\nETCD_DATA_DIR=/changed\nETCD_WARP=on\n");
const plan = { source, members: [a, b], ignored_flags: [] };

t.test("a machine goes by its configuration as it is now, and never by another member's", async (t) => {
  t.match(await withOwnFlags({ plan, etcdConfig: undefined }, a), {
    member: { data_dir: "/changed" },
    blocking: [/etcd.env: --warp/],
  });
  t.strictSame(await withOwnFlags({ plan, etcdConfig: undefined }, b), { member: b, blocking: [] });
  await t.rejects(withOwnFlags({ plan, etcdConfig: source }, b), /configuration of a: name that of b/);
});

t.test("a unit is read as systemd reads it", async (t) => {
  saved("store", "ETCD_DATA_DIR=/from-file\n");
  saved("store.service.d/checks.conf", "[Service]\nEnvironment=ETCD_DATA_DIR=/x ETCD_CLIENT_CRL_FILE=/crl\n");
  const unit = `[Service]\nEnvironment=ETCD_NAME=%H\nEnvironmentFile=-${directory}/%p\nExecStart=/usr/bin/etcd\n`;
  t.strictSame(Object.fromEntries(await readEtcdFlags(saved("store.service", unit))), {
    name: hostname(),
    "data-dir": "/from-file",
    "client-crl-file": "/crl",
  });
});

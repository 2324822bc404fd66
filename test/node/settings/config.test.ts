import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ProgramError } from "../../../src/core/base/program-error.ts";
import type { ConfigSources } from "../../../src/node/settings/config.ts";
import { loadConfig } from "../../../src/node/settings/config.ts";
import { httpOf } from "../../../src/node/settings/http-config.ts";
import { tlsOf } from "../../../src/node/settings/tls-config.ts";
import { REPOSITORY } from "../../framework/repository.ts";

const GOOD = "data_dir: /d\nsecurity: plain\n";

function load(text: string | undefined, more: Partial<ConfigSources> = {}) {
  const file = text === undefined ? undefined : { path: "kvd.yaml", text };
  return loadConfig({ file, environment: {}, flags: {}, ...more });
}

function errorOf(text: string | undefined, more: Partial<ConfigSources> = {}): string {
  try {
    load(text, more);
  } catch (error) {
    if (error instanceof ProgramError && error.reason === "usage") return error.message;
    throw error;
  }
  return "no error";
}

t.test("the file in conf/ is a good configuration", async (t) => {
  const text = readFileSync(join(REPOSITORY, "conf/kvd.yaml"), "utf8");
  t.match(load(text).config, { data_dir: "/var/lib/kvd/main", security: "auto", log_level: "info" });
});

t.test(
  "a flag goes before the environment, the environment before the file, the file before the default",
  async (t) => {
    const environment = { KVD_SERVER_DATA_DIR: "/e", KVD_SERVER_LOG_LEVEL: "error", PATH: "/bin" };
    const { config, settings } = load(`${GOOD}log_level: debug\n`, {
      environment,
      flags: { data_dir: "/f" },
    });
    t.match(config, { data_dir: "/f", log_level: "error", name: undefined });
    const origins = Object.fromEntries(settings.map(({ key, origin }) => [key, origin]));
    t.same(origins, {
      name: "default",
      data_dir: "--data-dir",
      listen: "default",
      datagram_max: "default",
      election_timeout: "default",
      security: "kvd.yaml:2",
      log_level: "KVD_SERVER_LOG_LEVEL",
      log_format: "default",
      "disk.reserve": "default",
      "disk.timeout": "default",
      "disk.quota": "default",
      trace: "default",
      key_log: "default",
      backup_key: "default",
      "recorder.memory": "default",
      "recorder.keys": "default",
      "history.age": "default",
      "history.revisions": "default",
      "history.auto_compact": "default",
      "tail.slots": "default",
      "tail.bytes": "default",
      "snapshot.slots": "default",
      "snapshot.bytes": "default",
      "tls.cert": "default",
      "tls.key": "default",
      "tls.ca": "default",
      "tls.trust_roots": "default",
      "tls.crl": "default",
      "tls.allowed_hosts": "default",
      "tls.required_hosts": "default",
      "http.listen": "default",
      "http.auth": "default",
      "http.tls.cert": "default",
      "http.tls.key": "default",
      "etcd.listen": "default",
      "etcd.listen_hosts": "default",
      "etcd.advertise": "default",
      "etcd.version": "default",
      "etcd.max_txn_ops": "default",
      "etcd.metrics_listen": "default",
      "etcd.metrics_hosts": "default",
      "etcd.plain_http": "default",
      "etcd.client_cert": "default",
      "etcd.trust_authority": "default",
      "etcd.open_member_list": "default",
      "etcd.partial_auth": "default",
    });
  },
);

t.test("the log's tail and the snapshot interval are set in slots and bytes", async (t) => {
  t.match(load(GOOD).config, {
    tail: { slots: 10_000, bytes: 64 * 2 ** 20 },
    snapshotPeriod: { slots: 100_000, bytes: 256 * 2 ** 20 },
  });
  const { config } = load(`${GOOD}tail:\n  slots: 7\n  bytes: 1KiB\nsnapshot:\n  slots: 9\n  bytes: 2KiB\n`);
  t.match(config, { tail: { slots: 7, bytes: 1024 }, snapshotPeriod: { slots: 9, bytes: 2048 } });
  t.match(errorOf(`${GOOD}tail.slots: 0\n`), /kvd\.yaml:3: tail\.slots: must be an integer/);
  t.equal(load(`${GOOD}datagram_max: 1300\n`).config.datagramBytesMax, 1300);
  t.match(errorOf(`${GOOD}datagram_max: 1100\n`), /datagram_max: must be a size from 1200 to 60KiB/);
  t.match(errorOf(`${GOOD}snapshot.bytes: many\n`), /kvd\.yaml:3: snapshot\.bytes: a size/);
});

t.test("the election time-out is a second, or a duration within its bounds", async (t) => {
  t.equal(load(GOOD).config.electionTimeoutMs, 1000);
  t.equal(load(`${GOOD}election_timeout: 5s\n`).config.electionTimeoutMs, 5000);
  for (const text of ["299ms", "61s", "1000", "off"])
    t.match(
      errorOf(`${GOOD}election_timeout: ${text}\n`),
      /election_timeout: must be a duration from 300ms to 60s/,
      text,
    );
});

t.test("the settings of a section are found by flag, variable, section and whole name", async (t) => {
  const loopback = { host: "127.0.0.1", port: 7480 };
  t.same(load(GOOD).config.http, { listen: loopback, auth: undefined, tls: undefined });
  t.equal(load(`${GOOD}http:\n  listen: off\n`).config.http, undefined);
  t.match(load(`${GOOD}http.listen: 127.0.0.1:1\n`).config.http, { listen: { port: 1 } });
  const environment = { KVD_SERVER_HTTP_LISTEN: "127.0.0.1:2" };
  t.match(load(GOOD, { environment }).config.http, { listen: { port: 2 } });
  t.match(load(GOOD, { environment, flags: { "http.listen": "[::1]:3" } }).config.http, {
    listen: { port: 3 },
  });
  t.match(
    errorOf(`${GOOD}http:\n  lisen: off\n`),
    "kvd.yaml:4: 'http.lisen' is not a setting; did you mean 'http.listen'?",
  );
  t.match(
    errorOf(`${GOOD}http:\n  listen: 0.0.0.0:7480\n`),
    /kvd\.yaml:4: http\.listen: .*only on loopback.*0\.0\.0\.0/,
  );
  t.match(errorOf(`${GOOD}http:\n  auth: none\n`), /must be one of off, token/);
  t.match(
    errorOf(`${GOOD}http:\n  auth: token\n  listen: 0.0.0.0:7480\n`),
    /kvd\.yaml:4: http\.auth: .*kvadm cert renew.*tls\.cert/,
  );
  t.match(errorOf(`${GOOD}http: off\n`), /'http' begins a section/);
});

t.test("inherited settings count where the node has no own, with paths in its directory", async (t) => {
  const text = "etcd.listen: 127.0.0.1:2379\netcd.max_txn_ops: 500\ntls.ca: inherited.pem\n";
  const readInherited = (directory: string) => ({ path: `${directory}/inherited.yaml`, text });
  const { config } = load(`${GOOD}etcd: { max_txn_ops: 7 }\n`, { readInherited });
  t.match(config, { etcd: { listen: { port: 2379 }, txnOperationsMax: 7 }, tls: { ca: "/d/inherited.pem" } });
  t.equal(load(`${GOOD}etcd: { listen: off }\n`, { readInherited }).config.etcd, undefined);
});

t.test("the window of the past has a default, and bounds", async (t) => {
  t.same(load(GOOD).config.history, { ageMs: 3_600_000, revisions: 1_000_000 });
  const short = load(`${GOOD}history:\n  age: 90s\n  revisions: 1000\n`);
  t.same(short.config.history, { ageMs: 90_000, revisions: 1000 });
  const environment = { KVD_SERVER_HISTORY_REVISIONS: "7" };
  const named = load(GOOD, { environment, flags: { "history.age": "2h" } });
  t.same(named.config.history, { ageMs: 7_200_000, revisions: 7 });
  t.same(
    named.settings.filter(({ key }) => key.startsWith("history.")),
    [
      { key: "history.age", value: "2h", origin: "--history-age" },
      { key: "history.revisions", value: "7", origin: "KVD_SERVER_HISTORY_REVISIONS" },
      { key: "history.auto_compact", value: "off", origin: "default" },
    ],
  );
  for (const age of ["0s", "999ms", "90000h", "soon", "60"])
    t.match(errorOf(`${GOOD}history.age: ${age}\n`), /kvd\.yaml:3: history\.age: must be a duration /, age);
  for (const count of ["0", "-1", "1.5", "many", "1e10"])
    t.match(
      errorOf(`${GOOD}history.revisions: ${count}\n`),
      /kvd\.yaml:3: history\.revisions: must be an integer/,
    );
});

t.test("an unknown setting is refused with its line and the nearest name", async (t) => {
  t.equal(
    errorOf(`${GOOD}lisen: 127.0.0.1:1\n`),
    "kvd.yaml:3: 'lisen' is not a setting; did you mean 'listen'?",
  );
  t.match(errorOf(GOOD, { environment: { KVD_SERVER_DATADIR: "/x" } }), /did you mean KVD_SERVER_DATA_DIR\?/);
});

t.test("a wrong value is refused with line, rule and value", async (t) => {
  t.match(
    errorOf("data_dir: [1]\nsecurity: plain\n"),
    /^kvd\.yaml:1: data_dir: a directory is required.*\[1\]$/,
  );
  t.match(errorOf(`${GOOD}log_level: 7\n`), /^kvd\.yaml:3: log_level: must be one of debug.*got 7$/);
  t.match(
    errorOf(`${GOOD}listen: somewhere:1\n`),
    /^kvd\.yaml:3: listen: IP:PORT is required; got "somewhere:1"$/,
  );
  t.match(errorOf("a: [\n"), /^kvd\.yaml:\d: not YAML/);
  t.match(errorOf("- 1\n"), /^kvd\.yaml:1: /);
});

t.test("a plain node listens only on loopback, an encrypted one on any address", async (t) => {
  t.match(load("data_dir: /d\nlisten: 10.0.0.1:7400\n").config, {
    security: "encrypted",
    listen: { host: "10.0.0.1" },
  });
  t.match(errorOf("data_dir: /d\nsecurity: tls\n"), /^kvd\.yaml:2: security: .*got "tls"$/);
  t.match(errorOf(`${GOOD}listen: 10.0.0.1:7400\n`), /only on loopback/);
  t.same(load(`${GOOD}listen: "[::1]:7400"\n`).config.listen, { host: "::1", port: 7400 });
});

t.test("everything that is wrong is said at once, in the order of the file", async (t) => {
  const text = "lisen: x\nlog_level: loud\nlisten: somewhere:1\n";
  const lines = errorOf(text, { environment: { KVD_SERVER_NAM: "n1", KVD_SERVER_TRACE: "" } }).split("\n");
  t.same(lines, [
    "kvd.yaml:1: 'lisen' is not a setting; did you mean 'listen'?",
    'kvd.yaml:2: log_level: must be one of debug, info, warning, error; got "loud"',
    'kvd.yaml:3: listen: IP:PORT is required; got "somewhere:1"',
    "kvd.yaml: data_dir is not set: a directory is required: the one created by kvd init; " +
      "set it in the file, or with --data-dir or KVD_SERVER_DATA_DIR",
    'KVD_SERVER_TRACE: trace: must be a file path or off; got ""',
    "the environment variable KVD_SERVER_NAM is not a setting; did you mean KVD_SERVER_NAME?",
  ]);
});

t.test("settings are taken as people write them", async (t) => {
  const { config } = load(
    `${GOOD}trace: off\nlog_level: WARN\nlog_format: JSON\nlisten: localhost:7400\nhttp:\n  listen: no\n` +
      "tail:\n  bytes: 67108864\nsnapshot.bytes: 1G\ndisk.quota: 64 MB\nhistory.age: 7d\n",
  );
  t.match(config, {
    trace: undefined,
    log_level: "warning",
    log_format: "json",
    listen: { host: "127.0.0.1", port: 7400 },
    http: undefined,
    tail: { bytes: 67_108_864 },
    snapshotPeriod: { bytes: 2 ** 30 },
    space: { quotaBytes: 64_000_000 },
    history: { ageMs: 7 * 24 * 3_600_000 },
  });
  const environment = { KVD_SERVER_DATA_DIR: "/srv/kvd\r", KVD_SERVER_SECURITY: "plain\r" };
  t.equal(load(undefined, { environment }).config.data_dir, "/srv/kvd");
  t.equal(load("data_dir: /srv/kvd\u00a0\nsecurity: Plain\n").config.data_dir, "/srv/kvd");
  t.match(errorOf("data_dir:\u00a0/srv/kvd\nsecurity: plain\n"), /^kvd\.yaml:1: .*no-break space/);
  t.match(errorOf("data_dir: /srv/kvd\u200b\nsecurity: plain\n"), /^kvd\.yaml:1: .*invisible character/);
});

t.test("a path that would be made beside the right one is refused", async (t) => {
  t.match(errorOf("data_dir: ~/kvd\nsecurity: plain\n"), /^kvd\.yaml:1: data_dir: .*~ is not expanded/);
  t.match(errorOf("data_dir: off\nsecurity: plain\n"), /^kvd\.yaml:1: data_dir: a directory is required/);
  t.match(errorOf(`${GOOD}trace: on\n`), /^kvd\.yaml:3: trace: must be a file path or off/);
  t.match(errorOf(`${GOOD}tail.slots: true\n`), /^kvd\.yaml:3: tail\.slots: must be an integer/);
});

t.test("invalid YAML is reported with line, rule and advice", async (t) => {
  for (const [text, says] of [
    [`${GOOD}secur`, /^kvd\.yaml:3: not YAML: .*expected NAME: VALUE/],
    [`${GOOD}#http:\n  listen: off\n`, /^kvd\.yaml:3: not YAML: .*same column/],
    ["data_dir: /d\n  listen: x\nsecurity: plain\n", /^kvd\.yaml:1: not YAML: .*check the indentation/],
    ["data_dir:/d\nsecurity: plain\n", /^kvd\.yaml:1: not YAML: .*expected NAME: VALUE/],
    ["data_dir: 'd\n", /^kvd\.yaml:2: not YAML: Missing closing 'quote/],
    ['data_dir: "C:\\srv"\n', /^kvd\.yaml:1: not YAML: Invalid escape/],
    [`${GOOD}http:\n\tlisten: off\n\tauth: off\ntail:\n\tslots: 1\n`, /^kvd\.yaml:4: not YAML: Tabs/],
    ["http:\n\tlisten: off\n", /^kvd\.yaml:2: not YAML: Tabs/],
    ["#data_dir: /d\n  listen: off\nsecurity: plain\n", /^kvd\.yaml:3: not YAML: /],
    [`${GOOD}listen: *:7400\n`, /^kvd\.yaml:3: not YAML: a value cannot begin with \*: put it in quotes/],
    [`${GOOD}name: "n1" n2\n`, /^kvd\.yaml:3: not YAML: /],
    [`<<<<<<< HEAD\n${GOOD}=======\n`, /^kvd\.yaml:1: not YAML: /],
    [`${GOOD}http:\nlisten: 127.0.0.1:1\n`, /^kvd\.yaml:3: 'http' begins a section/],
  ] as const)
    t.match(errorOf(text), says, text);
});

t.test("a file that is not a map of settings causes no errors about missing ones", async (t) => {
  t.equal(errorOf("- 1\n"), "kvd.yaml:1: expected 'setting: value' lines");
  t.match(errorOf("name: a\nname: b\nname: c\n").split("\n"), [
    /^kvd\.yaml:2: not YAML: /,
    /^kvd\.yaml:3: not YAML: /,
  ]);
});

t.test("without a file the needed settings come from flags or environment, or are named", async (t) => {
  t.match(errorOf(undefined), /data_dir is not set.*--data-dir or KVD_SERVER_DATA_DIR/);
  t.match(load(undefined, { flags: { data_dir: "/f", security: "plain" } }).config, { data_dir: "/f" });
});

t.test("a thousands separator is not read as a decimal point", async (t) => {
  t.match(errorOf(`${GOOD}history:\n  revisions: 10.000\n`), /kvd.yaml:4: .*integer.*"10.000"/);
  t.match(errorOf(`${GOOD}disk:\n  quota: 500.000\n`), /kvd.yaml:4: disk.quota/);
});

t.test("a property that every object has is not a choice", async (t) => {
  t.match(errorOf(`${GOOD}log_level: constructor\n`), /kvd.yaml:3: log_level/);
});

t.test("HTTP settings are checked with the default of http.auth", async (t) => {
  const everywhere = "data_dir: /d\nhttp.listen: 0.0.0.0:7480\n";
  const tls = "http.tls.cert: /c.pem\nhttp.tls.key: /k.pem\n";
  t.match(httpOf(load(everywhere + tls).config.http, true), { auth: "token" });
  t.match(
    errorOf(everywhere),
    /^kvd\.yaml:2: http\.listen: tokens must not be sent to another host over plain HTTP/,
  );
  t.match(errorOf(`${everywhere}${tls}security: plain\n`), /with http\.auth: off/);
  const { http } = load(`${everywhere}${tls}security: auto\n`).config;
  t.match(httpOf(http, true), { auth: "token" });
  t.throws(() => httpOf(http, false), { reason: "usage", message: /has no keys.* only on loopback/ });
});

t.test("the variables of a Kubernetes Service are no mistakes", async (t) => {
  for (const service of ["KVD_SERVER", "KVD_SERVER_0", "KVD_SERVER_HTTP"]) {
    const environment = {
      [`${service}_SERVICE_HOST`]: "10.0.0.1",
      [`${service}_SERVICE_PORT`]: "7400",
      [`${service}_SERVICE_PORT_PEERS`]: "7400",
      [`${service}_PORT`]: "udp://10.0.0.1:7400",
      [`${service}_PORT_7400_UDP`]: "udp://10.0.0.1:7400",
      [`${service}_PORT_7400_UDP_PROTO`]: "udp",
      [`${service}_PORT_7400_UDP_PORT`]: "7400",
      [`${service}_PORT_7400_UDP_ADDR`]: "10.0.0.1",
    };
    t.same(load(GOOD, { environment }), load(GOOD), service);
  }
  t.match(errorOf(GOOD, { environment: { KVD_SERVER_PORT: "7400" } }), /KVD_SERVER_PORT is not a setting/);
});

t.test("one's own certificate needs its key, and opens HTTP to other machines", async (t) => {
  const everywhere = "data_dir: /d\nhttp.listen: 0.0.0.0:7480\ntls.cert: /c.pem\n";
  t.match(errorOf(everywhere), /tls\.cert and tls\.key must be set together/);
  const { config } = load(`${everywhere}tls.key: /k.pem\ntls.ca: /ca.pem\n`);
  t.same(httpOf(config.http, true, tlsOf(config))?.tls, { cert: "/c.pem", key: "/k.pem", ca: "/ca.pem" });
});

t.test("only the first twenty unknown settings of a file are explained", async (t) => {
  const unknown = Array.from({ length: 100 }, (_, index) => `k${index}: 1\n`).join("");
  t.equal(errorOf(unknown + GOOD).split("\n").length, 20);
});

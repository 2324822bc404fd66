import { spawnSync } from "node:child_process";
import t from "tap";
import { Reading } from "../../../../src/tools/migration/deployment/etcd-flags.ts";
import { assumedFlags, setupOf } from "../../../../src/tools/migration/deployment/member-setup.ts";
import { settingsOfVersion, verdictsOf } from "../../../../src/tools/migration/deployment/verdicts.ts";
import { isInstalled } from "../../../framework/processes/processes.ts";

const TLS = {
  "listen-client-urls": "https://127.0.0.1:2379,https://10.0.0.1:2379",
  "cert-file": "/pki/n1.crt",
  "key-file": "/pki/n1.key",
  "trusted-ca-file": "/pki/ca.crt",
};

const judged = (flags: object, ignored: readonly string[] = []) =>
  verdictsOf(
    { flags: new Map(Object.entries(flags)), remarks: [] },
    { ignored_flags: ignored, settings: {} },
  );
const settingsOf = (flags: object) => setupOf(new Map(), judged(flags)).settings;
const blockingOf = (flags: object, ignored: readonly string[] = []) =>
  judged(flags, ignored).flatMap(({ flag, verdict }) => (verdict === "blocking" ? flag : []));

t.test("whatever decides who gets in is carried over", async (t) => {
  const checks = {
    "client-cert-auth": "true",
    "client-crl-file": "/pki/crl",
    "client-cert-allowed-hostname": "app",
  };
  t.strictSame(settingsOf({ ...TLS, ...checks }), {
    "etcd.listen": "0.0.0.0:2379",
    "etcd.listen_hosts": "127.0.0.1,10.0.0.1",
    "tls.cert": "/pki/n1.crt",
    "tls.key": "/pki/n1.key",
    "tls.ca": "/pki/ca.crt",
    "tls.trust_roots": "on",
    "etcd.trust_authority": "on",
    "etcd.client_cert": "required",
    "tls.crl": "/pki/crl",
    "tls.allowed_hosts": "app",
  });
  t.match(settingsOf(TLS), { "etcd.client_cert": "unnamed" }, "an authority alone demands a certificate");
  const unused = { ...TLS, ...checks, "listen-client-urls": "http://localhost:2379" };
  t.strictSame(settingsOf(unused), { "etcd.listen": "127.0.0.1:2379" }, "without https, etcd checks nothing");
});

t.test("a flag that kvd cannot keep blocks, until the operator gives it up", async (t) => {
  const flags = [
    ["listen-client-urls", "https://10.0.0.1:2379,http://127.0.0.1:2379"],
    ["listen-client-urls", "https://10.0.0.1:2379,https://10.0.0.1:4001"],
    ["listen-client-urls", "http://127.0.0.1:2379,http://[::1]:2379"],
    ["listen-metrics-urls", "https://10.0.0.1:2381"],
    ["tls-min-version", "TLS1.3"],
    ["max-txn-ops", "1001"],
    ["max-request-bytes", "10485760"],
    ["quota-backend-bytes", "8GB"],
    ["enable-v2", "1"],
    ["experimental-enable-v2v3", "/v2"],
    ["client-crl-fil", "/pki/crl"],
    ["experimental-client-cert-auth", "true"],
    ["constructor", "x"],
  ] as const;
  for (const [flag, value] of flags) {
    t.strictSame(blockingOf({ ...TLS, [flag]: value }), [flag], value);
    t.strictSame(blockingOf({ ...TLS, [flag]: value }, [flag]), []);
  }
  t.match(judged({ "client-crl-fil": "x" }).at(-1)?.note, "did you mean --client-crl-file?");
});

t.test("no flag can be given up if that leaves no etcd listener", async (t) => {
  for (const urls of ["http://10.0.0.1:2379", "unix://etcd.sock:0"])
    t.strictSame(blockingOf({ "listen-client-urls": urls }, ["listen-client-urls"]), ["listen-client-urls"]);
});

t.test("a path that only etcd's container has cannot be given up", async (t) => {
  const read = new Reading("pod").ofFlags(new Map([["wal-dir", "/only/inside"]]), () => undefined);
  t.match(verdictsOf(read, { ignored_flags: ["wal-dir"], settings: {} }).at(-1), { verdict: "blocking" });
});

t.test("plain HTTP beyond loopback is carried over only on request", async (t) => {
  const flags = new Map([["listen-client-urls", "http://10.0.0.1:2379"]]);
  const [listener] = verdictsOf(
    { flags, remarks: [] },
    { ignored_flags: [], settings: { "etcd.plain_http": "on" } },
  );
  t.match(listener, {
    verdict: "carried over",
    settings: { "etcd.listen": "10.0.0.1:2379", "etcd.plain_http": "on" },
  });
});

t.test("etcd's own compaction goes on", async (t) => {
  const kept = (mode: string, retention: string) => {
    const { "etcd.listen": _, ...rest } = settingsOf({
      "auto-compaction-mode": mode,
      "auto-compaction-retention": retention,
    });
    return rest;
  };
  t.strictSame(kept("periodic", "8"), { "history.age": "8h", "history.auto_compact": "on" });
  t.strictSame(kept("periodic", "5m"), { "history.age": "5m", "history.auto_compact": "on" });
  t.strictSame(kept("revision", "50000"), { "history.revisions": "50000" });
  t.strictSame(kept("periodic", "0"), {});
});

t.test("etcd's 0.0.0.0 includes IPv6", async (t) => {
  const urls = { "listen-client-urls": "https://0.0.0.0:2379", "listen-metrics-urls": "http://:2381" };
  t.match(settingsOf({ ...TLS, ...urls }), {
    "etcd.listen": "[::]:2379",
    "etcd.metrics_listen": "[::]:2381",
  });
});

t.test("the list of members needs a login from the release on that began to ask for one", async (t) => {
  const versions = ["3.4.41", "3.4.42", "3.5.27", "3.5.28", "3.6.8", "3.6.9", "3.7.0"];
  const guarded = versions.filter((version) => settingsOfVersion(version)["etcd.open_member_list"] !== "on");
  t.strictSame(guarded, ["3.4.42", "3.5.28", "3.6.9", "3.7.0"]);
});

t.test(
  "every flag of the installed etcd is known",
  { skip: !isInstalled("etcd") && "needs etcd" },
  async (t) => {
    const { stdout, stderr } = spawnSync("etcd", ["--help"], { encoding: "utf8" });
    const names = [...(stdout + stderr).matchAll(/^\s+--([a-z0-9-]+)/gm)].map(([, name]) => [name, "1"]);
    t.ok(names.length > 70);
    t.strictSame(
      judged(Object.fromEntries(names)).filter(({ note }) => note.includes("no such flag")),
      [],
    );
  },
);

t.test("another member is assumed to have the same flags, with its own name and addresses", async (t) => {
  const member = (name: string, host: string) => ({
    name,
    peerURLs: [`https://${host}:2380`],
    clientURLs: [`https://${host}:2379`],
  });
  const flags = new Map(Object.entries({ ...TLS, "data-dir": "/srv/n10/n1.etcd" }));
  t.match(Object.fromEntries(assumedFlags(flags, member("n1", "10.0.0.1"), member("n2", "10.0.0.2"))), {
    "listen-client-urls": "https://127.0.0.1:2379,https://10.0.0.2:2379",
    "advertise-client-urls": "https://10.0.0.2:2379",
    "cert-file": "/pki/n2.crt",
    "data-dir": "/srv/n10/n2.etcd",
  });
  const named = assumedFlags(flags, member("n1", "a.example"), member("n2", "b.example"));
  t.equal(
    named.get("listen-client-urls"),
    "https://127.0.0.1:2379,https://0.0.0.0:2379",
    "never at the first one's address",
  );
});

t.test("TLS that relies on files that no flag names blocks", async (t) => {
  const { "trusted-ca-file": _authority, ...pair } = TLS;
  const verdictOn = (name: string, flags: object) =>
    judged({ ...flags, [name]: "true" }).find(({ flag }) => flag === name);
  t.match(verdictOn("client-cert-auth", pair), { verdict: "blocking", note: /add --trusted-ca-file/ });
  t.match(verdictOn("auto-tls", { "listen-client-urls": TLS["listen-client-urls"] }), {
    verdict: "blocking",
    note: /with --cert-file and --key-file/,
  });
  t.strictSame(blockingOf({ ...pair, "auto-tls": "true" }), []);
});

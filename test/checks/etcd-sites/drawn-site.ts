import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { type Flags, file, prepared, ROOT, serviceOf, TLS, unit, variableOf } from "./installed-sites.ts";
import { PKI } from "./pki.ts";
import type { Site } from "./trip.ts";

// A site of one member, with random flags in a random spelling, and with lines that only look as if etcd obeyed them.

const SECTION = ["cert-file", "key-file", "trusted-ca-file", "client-cert-auth"];
const LISTENS = [
  ["0.0.0.0"],
  ["[::]"],
  ["127.0.0.1"],
  ["localhost"],
  ["127.0.0.1", "10.0.0.1"],
  ["127.0.0.1", "[::1]"],
];
const TUNINGS: readonly Flags[] = [
  { "auto-compaction-retention": "1" },
  { "auto-compaction-mode": "revision", "auto-compaction-retention": "1000" },
  { "quota-backend-bytes": "8589934592" },
  { "max-txn-ops": "0x100" },
  { "listen-metrics-urls": "http://0.0.0.0:2381" },
  { "wal-dir": "/var/lib/etcd/log" },
  { "backend-batch-limit": "100000" },
  { "log-level": "warn" },
];

/** What starts etcd, and the files by which a plan may name it. */
interface Spelling {
  readonly install: string;
  readonly files: readonly string[];
}

export function drawnSite(seed: number): Site {
  const random = new SeededRandom(seed);
  const scheme = random.isLucky(0.8) ? "https" : "http";
  const hosts = random.pick(LISTENS);
  const checks = scheme === "https" || random.isLucky(0.3) ? drawnChecks(random) : {};
  const flags = {
    name: random.pick(["n1", "etcd_1", "1st"]),
    "data-dir": random.pick(["/var/lib/etcd/data", "data", "/var/lib/etcd/a/../b/"]),
    "listen-client-urls": hosts.map((host) => `${scheme}://${host}:2379`).join(),
    "advertise-client-urls": `${scheme}://127.0.0.1:2379`,
    "bcrypt-cost": "4",
    ...checks,
    ...Object.assign({}, ...TUNINGS.filter(() => random.isLucky(0.25))),
  };
  const { install, files } = random.pick([asArguments, asVariables, asScript, asConfig])(flags, random);
  // A rehearsal finds only the clients that lie beside the server's certificate.
  const clients = ["app.pem", "lost.pem", "far.pem", "branched.pem"].filter(() => random.isLucky(0.3));
  const login = `${ROOT} --cert ${PKI}/root.pem --key ${PKI}/root.pem`;
  const { start, stop } = serviceOf("etcd");
  return {
    hosts: ["n1"],
    install: () =>
      prepared("server.pem", "branch-server.pem", "ca.crt", "chain.crt", "clients.crl", ...clients) + install,
    start,
    stop: random.isLucky(0.3) ? `systemctl kill --signal KILL etcd; ${stop}` : stop,
    urls: ["127.0.0.1", "[::1]", "10.0.0.1"].map((host) => `${scheme}://${host}:2379`),
    hasUsers: random.isLucky(0.65),
    plan: `${random.pick(["", "", "etcd.service", ...files])} ${login} ${random.isLucky(0.8) ? "--plain-http" : ""}`,
    order: random.pick(["dry-run", "dry-run", "stop"]),
    mayBeRefused: true,
  };
}

function drawnChecks(random: SeededRandom): Flags {
  const [own, authority] = random.pick([
    ["server", "ca"],
    ["server", "chain"],
    ["branch-server", "chain"],
  ]);
  const optional = {
    "trusted-ca-file": `${TLS}/${authority}.crt`,
    "client-cert-auth": `${random.isLucky(0.8)}`,
    "client-crl-file": `${TLS}/clients.crl`,
    "client-cert-allowed-hostname": "app.example.org",
  };
  const hasAuthority = random.isLucky(0.8);
  const drawn = Object.entries(optional).filter(
    ([flag]) => hasAuthority && (flag === "trusted-ca-file" || random.isLucky(0.6)),
  );
  return { "cert-file": `${TLS}/${own}.pem`, "key-file": `${TLS}/${own}.pem`, ...Object.fromEntries(drawn) };
}

const service = (...lines: string[]): string =>
  unit("etcd", "User=etcd", "WorkingDirectory=/var/lib/etcd", ...lines);

function asGoReadsIt(value: string, random: SeededRandom): string {
  const spellings = { true: ["true", "1", "t", "True", "TRUE"], false: ["false", "0", "F", "False"] }[value];
  return spellings === undefined ? value : random.pick(spellings);
}

function wordsOf(flags: Flags, random: SeededRandom): string[] {
  return Object.entries(flags).map(([flag, value]) => {
    const name = `${random.pick(["--", "--", "-"])}${flag}`;
    if (flag !== "client-cert-auth") return `${name}${random.pick(["=", " "])}${value}`;
    const overridden = random.isLucky(0.3) ? `${name}=${value === "false"} ` : "";
    return (
      overridden + (value === "true" && random.isLucky(0.5) ? name : `${name}=${asGoReadsIt(value, random)}`)
    );
  });
}

function asArguments(flags: Flags, random: SeededRandom): Spelling {
  return {
    install: service(`ExecStart=/usr/bin/etcd ${wordsOf(flags, random).join(random.pick([" ", " \\\n  "]))}`),
    files: [],
  };
}

function asScript(flags: Flags, random: SeededRandom): Spelling {
  const script = `set -- ${wordsOf(flags, random).join(" ")}\n${random.pick(["exec ", ""])}etcd "$@"`;
  return {
    install: file("/etc/etcd/start", script) + service("ExecStart=/bin/sh /etc/etcd/start"),
    files: [],
  };
}

function asVariables(flags: Flags, random: SeededRandom): Spelling {
  const entries = Object.entries(flags);
  const passed = entries.filter(() => random.isLucky(0.3));
  const lines = entries
    .filter((entry) => !passed.includes(entry))
    .map(
      ([flag, value]) =>
        `${variableOf(flag)}=${random.pick(["%", '"%"', "'%'"]).replace("%", asGoReadsIt(value, random))}`,
    );
  lines.push(`DAEMON_ARGS="${wordsOf(Object.fromEntries(passed), random).join(random.pick([" ", "\n  "]))}"`);
  const decoys = [
    "export ETCD_CLIENT_CERT_AUTH=true",
    "ETCD_client_cert_auth=true",
    "#ETCD_CLIENT_CERT_AUTH=true",
    "ETCD_EXPERIMENTAL_CLIENT_CERT_AUTH=true",
  ];
  lines.push(...decoys.filter(() => random.isLucky(0.25)));
  const install =
    file("/etc/default/etcd", lines.join("\n")) +
    service("EnvironmentFile=/etc/default/etcd", "ExecStart=/usr/bin/etcd $DAEMON_ARGS");
  return { install, files: ["/etc/default/etcd"] };
}

function asConfig(flags: Flags, random: SeededRandom): Spelling {
  const [top, section]: [string[], string[]] = [[], []];
  for (const [flag, value] of Object.entries(flags)) {
    const spelled = { true: ["true", "yes", "On", "y"], false: ["false", "no", "Off"] }[value];
    const isText = /^(?:name|auto-compaction-retention)$/.test(flag);
    const text = spelled ? random.pick(spelled) : isText || value.includes("[") ? `"${value}"` : value;
    const key = random.isLucky(0.15) ? flag.toUpperCase() : flag;
    const isInSection = SECTION.includes(flag)
      ? flag !== "client-cert-auth" || random.isLucky(0.7)
      : flag.startsWith("client-") && random.isLucky(0.5);
    if (isInSection) section.push(`  ${key}: ${text}`);
    else top.push(`${key}: ${text}`);
  }
  const text = [...top, ...(section.length > 0 ? ["client-transport-security:", ...section] : [])].join("\n");
  const lines = random.pick([
    ["ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.yml --client-cert-auth"],
    ["Environment=ETCD_CONFIG_FILE=/etc/etcd/etcd.yml ETCD_CLIENT_CERT_AUTH=true", "ExecStart=/usr/bin/etcd"],
  ]);
  return { install: file("/etc/etcd/etcd.yml", text) + service(...lines), files: ["/etc/etcd/etcd.yml"] };
}

import { isIP } from "node:net";
import {
  ELECTION_TIMEOUT_MS,
  TTL_MS_MAX,
  TXN_OPERATIONS_MAX,
  VALUE_BYTES_MAX,
} from "../../../core/base/limits.ts";
import type { Address } from "../../../core/base/seams.ts";
import { durationMs } from "../../../core/base/text/duration.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { nearestName } from "../../../core/base/text/nearest.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { withoutLocalhost } from "../../../system/text/listen-address.ts";
import type { Configuration, EtcdFlags } from "./etcd-flags.ts";

/** How one flag of etcd 3.4 to 3.7 is migrated. */
export interface Verdict {
  readonly flag: string;
  readonly value: string;
  /** `ignored` is a blocking flag that the operator has chosen to drop. */
  readonly verdict: "carried over" | "not needed" | "blocking" | "ignored";
  /** The equivalent setting, or why there is none. For a blocking flag, it includes the fix. */
  readonly note: string;
  /** The resulting kvd settings. Those under `tls` refer to etcd's own files. */
  readonly settings: Readonly<Record<string, string>>;
  /** It cannot be ignored, because kvd would have no etcd listener, or would lack a file that it needs. */
  readonly isFinal?: boolean;
}

type Outcome = Omit<Verdict, "flag" | "value">;
type Rule = (value: string, flags: EtcdFlags, choices: Choices) => Outcome;

/** The operator's choices, as recorded in the plan. */
export interface Choices {
  /** Flags that must not block the migration. */
  readonly ignored_flags: readonly string[];
  /** These have `etcd.plain_http` if the etcd listener may run without TLS. */
  readonly settings: Verdict["settings"];
}

export const DEFAULT_CLIENT_URL = "http://localhost:2379";
const MIB = 2 ** 20;
const DEFAULT_QUOTA_BYTES = 2048 * MIB;
/** The maximum size of kvd's log, which counts toward its quota. */
const LOG_MIB = 512;
/** etcd compacts by revisions only every five minutes, so even a low number leaves watches some history. */
const REVISIONS = { min: 10_000, max: 1e9 };

const notNeeded = (note: string): Outcome => ({ verdict: "not needed", note, settings: {} });
const blocking = (note: string, settings = {}): Outcome => ({ verdict: "blocking", note, settings });
const used = (note: string): Outcome => ({ verdict: "carried over", note, settings: {} });

function carried(settings: Outcome["settings"], remark = ""): Outcome {
  const lines = Object.entries(settings).map(([name, value]) => `${name}: ${value}`);
  return { verdict: "carried over", note: `${lines.join(", ")}${remark}`, settings };
}

/** Parses a boolean as Go does. */
const isOn = (value = ""): boolean => /^(?:1|t|true)$/i.test(value);
const blockingIfOn =
  (note: string): Rule =>
  (value) =>
    isOn(value) ? blocking(note) : notNeeded("it is off");

/** etcd ignores its TLS options unless it has a TLS listener. */
const withTls =
  (rule: Rule): Rule =>
  (value, flags, choices) =>
    /https:/i.test(flags.get("listen-client-urls") ?? "")
      ? rule(value, flags, choices)
      : notNeeded("etcd does not use TLS");

/** These apply only to certificates that etcd verifies. */
const withAuthority = (rule: Rule): Rule =>
  withTls((value, flags, choices) =>
    flags.has("trusted-ca-file")
      ? rule(value, flags, choices)
      : notNeeded("etcd does not require client certificates"),
  );

const RULES: Readonly<Record<string, Rule>> = {
  name: () => used("the member's name"),
  "data-dir": () => used("the data is read from this directory"),
  "config-file": () => used("its keys are listed here as flags"),
  "wal-dir": () => used("recent writes are read from this directory"),
  "initial-advertise-peer-urls": () => used("the member's host"),
  "listen-client-urls": (value, _, choices) => {
    const outcome = clientUrls(value, choices);
    return { ...outcome, isFinal: outcome.settings["etcd.listen"] === undefined };
  },
  "advertise-client-urls": (value) => {
    const addresses = value.split(",").flatMap((url) => addressOfUrl(url) ?? []);
    const address = addresses.find((one) => !isLoopback(one)) ?? addresses[0];
    return address === undefined
      ? notNeeded("it has no port")
      : carried({ "etcd.advertise": formatEndpoint(address) });
  },
  "listen-client-http-urls": () => blocking("kvd serves JSON on the gRPC port: point those clients there"),
  "listen-metrics-urls": (value) =>
    /https:/i.test(value)
      ? blocking("kvd's metrics port does not support TLS: scrape /metrics on the client port instead")
      : listening("etcd.metrics_listen", value.split(",")),
  "cert-file": withTls((value) => carried({ "tls.cert": value })),
  "key-file": withTls((value) => carried({ "tls.key": value })),
  "trusted-ca-file": withTls((value, flags) =>
    carried({
      "tls.ca": value,
      "tls.trust_roots": "on",
      "etcd.trust_authority": "on",
      // If a CA is set, etcd requires a certificate even without --client-cert-auth.
      ...(!isOn(flags.get("client-cert-auth")) && { "etcd.client_cert": "unnamed" }),
    }),
  ),
  "client-cert-auth": withTls((value, flags) => {
    if (!isOn(value)) return notNeeded("it is off");
    if (flags.has("trusted-ca-file")) return carried({ "etcd.client_cert": "required" });
    return blocking("kvd does not trust the system's CAs: add --trusted-ca-file");
  }),
  "client-crl-file": withAuthority((value) => carried({ "tls.crl": value })),
  "client-cert-allowed-hostname": withAuthority((value) => carried({ "tls.allowed_hosts": value })),
  "client-cert-allowed-cn": withAuthority(() =>
    blocking("kvd has no name allowlist: create a user for each name, and run etcdctl auth enable"),
  ),
  "auto-tls": withTls((value, flags) =>
    isOn(value) && !flags.has("cert-file")
      ? blocking("specify etcd's files in DATA-DIR/fixtures/client with --cert-file and --key-file")
      : notNeeded("the files are specified"),
  ),
  "cipher-suites": withTls(() => blocking("kvd uses Node's default ciphers, which are not configurable")),
  "tls-min-version": withTls((value) =>
    value === "TLS1.2"
      ? notNeeded("kvd uses the same minimum version")
      : blocking("kvd also accepts TLS 1.2"),
  ),
  "tls-max-version": () => notNeeded("each client negotiates TLS 1.2 or 1.3"),
  cors: (value) =>
    value === "*" ? notNeeded("it is etcd's default") : blocking("kvd rejects cross-origin requests"),
  "quota-backend-bytes": numbered((bytes) =>
    bytes <= 0
      ? notNeeded("without a quota, kvd uses all available disk space")
      : carried(
          { "disk.quota": `${2 * Math.ceil(bytes / MIB) + LOG_MIB}MiB` },
          "; kvd's files can be twice as large, and its log counts toward the quota",
        ),
  ),
  "max-txn-ops": numbered((count) =>
    count <= TXN_OPERATIONS_MAX
      ? carried({ "etcd.max_txn_ops": `${count}` })
      : blocking(`kvd allows ${TXN_OPERATIONS_MAX}: make sure that no client needs more`, {
          "etcd.max_txn_ops": `${TXN_OPERATIONS_MAX}`,
        }),
  ),
  "max-request-bytes": numbered((bytes) =>
    bytes <= VALUE_BYTES_MAX
      ? notNeeded(`kvd accepts values of up to ${VALUE_BYTES_MAX} bytes`)
      : blocking(
          `kvd accepts values of up to ${VALUE_BYTES_MAX} bytes: make sure that no client writes larger ones`,
        ),
  ),
  "election-timeout": numbered((ms) =>
    ms > ELECTION_TIMEOUT_MS
      ? carried({ election_timeout: `${ms}ms` })
      : notNeeded("kvd tolerates one second without heartbeats"),
  ),
  "auto-compaction-mode": () => used("see --auto-compaction-retention"),
  "auto-compaction-retention": retention,
  "log-level": (value) => carried({ log_level: ["debug", "info", "warn"].includes(value) ? value : "error" }),
  "enable-v2": blockingIfOn("kvd has no v2 API: move its clients to v3"),
  "experimental-enable-v2v3": () => blocking("kvd has no v2 API: move its clients to v3"),
  proxy: (value) =>
    value === "off" ? notNeeded("it is off") : blocking("this is a proxy: specify a member"),
  "force-new-cluster": blockingIfOn("etcd drops its other members at each start: remove it"),
};

/** Flags with no kvd equivalent, grouped by reason. Many also exist with an `experimental-` prefix. */
const NOT_NEEDED: Readonly<Record<string, string>> = {
  "kvd reads the member list from etcd": `
    initial-cluster initial-cluster-state initial-cluster-token discovery discovery-fallback
    discovery-proxy discovery-srv discovery-srv-name discovery-cacert discovery-cert discovery-key
    discovery-config discovery-dial-timeout discovery-endpoints discovery-insecure-skip-tls-verify
    discovery-insecure-transport discovery-keepalive-time discovery-keepalive-timeout discovery-password
    discovery-request-timeout discovery-token discovery-user strict-reconfig-check max-learners`,
  "kvd uses its own peer keys and port": `
    listen-peer-urls peer-auto-tls peer-cert-file peer-key-file peer-client-cert-auth
    peer-client-cert-file peer-client-key-file peer-trusted-ca-file peer-crl-file peer-cert-allowed-cn
    peer-cert-allowed-hostname peer-skip-client-san-verification client-cert-file client-key-file
    self-signed-cert-validity`,
  "kvd has its own election timing": `
    heartbeat-interval initial-election-tick-advance pre-vote raft-read-timeout raft-write-timeout`,
  "it tunes etcd's storage": `
    snapshot-count snapshot-catchup-entries snapshot-catch-up-entries max-snapshots max-wals
    backend-batch-interval backend-batch-limit backend-bbolt-freelist-type
    bootstrap-defrag-threshold-megabytes compaction-batch-limit compaction-sleep-interval memory-mlock
    stop-grpc-service-on-defrag unsafe-no-fsync txn-mode-write-with-shared-buffer downgrade-check-time
    feature-gates v2-deprecation`,
  "kvd always checks consistency between members": `
    initial-corrupt-check corrupt-check-time compact-hash-check-enabled compact-hash-check-time`,
  "kvd always persists the remaining TTL of a lease":
    "enable-lease-checkpoint enable-lease-checkpoint-persist",
  "kvd sends progress notifications every 5 seconds": "watch-progress-notify-interval",
  "kvd has its own connection limits": `
    max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout
    socket-reuse-address socket-reuse-port socket-options`,
  "the etcd API always serves JSON, and rejects browser requests": "enable-grpc-gateway host-whitelist",
  "passwords are preserved, and clients log in again": "auth-token auth-token-ttl bcrypt-cost",
  "kvd has its own log, metrics and traces": `
    logger log-outputs log-output log-format log-package-levels debug enable-log-rotation
    log-rotation-config-json metrics enable-pprof warning-apply-duration warning-unary-request-duration
    enable-distributed-tracing distributed-tracing-address distributed-tracing-instance-id
    distributed-tracing-sampling-rate distributed-tracing-service-name`,
  "only a proxy uses it":
    "proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout",
  "etcd ignores it, too": `
    cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer
    max-retry-attempts peer-heartbeat-interval peer-election-timeout retry-interval snapshot v vv`,
};

const ALL_RULES = new Map<string, Rule>([
  ...Object.entries(RULES),
  ...Object.entries(NOT_NEEDED).flatMap(([note, names]) =>
    names
      .trim()
      .split(/\s+/)
      .flatMap((name) => [name, `experimental-${name}`])
      .map((name) => [name, () => notNeeded(note)] as const),
  ),
]);

/** Evaluates each flag, plus the client address even if it is the default. */
export function verdictsOf(
  { flags: given, remarks }: Pick<Configuration, "flags" | "remarks">,
  choices: Choices,
): readonly Verdict[] {
  const flags = new Map([["listen-client-urls", DEFAULT_CLIENT_URL], ...given]);
  const judged = [...flags].map(([flag, value]) => ({
    flag,
    value,
    ...(ALL_RULES.get(flag)?.(value, flags, choices) ?? unknown(flag)),
  }));
  return [...judged, ...remarks.map((remark) => ({ ...remark, settings: {} }))].map((one: Verdict) => {
    const isIgnored = one.verdict === "blocking" && choices.ignored_flags.includes(one.flag) && !one.isFinal;
    return {
      ...one,
      value: isSecret(one.flag) ? "(hidden)" : one.value,
      verdict: isIgnored ? "ignored" : one.verdict,
    };
  });
}

export const isSecret = (flag: string): boolean => flag.endsWith("password");

/** Since 3.4.42, 3.5.28 and 3.6.9, etcd requires authentication to list members. */
export function settingsOfVersion(version: string): Verdict["settings"] {
  const [, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  const isOpen = minor < 4 || patch < ({ 4: 42, 5: 28, 6: 9 }[minor] ?? 0);
  return isOpen ? { "etcd.open_member_list": "on" } : {};
}

function unknown(flag: string): Outcome {
  const nearest = nearestName(flag, [...ALL_RULES.keys()]);
  const hint = nearest === undefined ? "" : `; did you mean --${nearest}?`;
  return blocking(`etcd 3.4 to 3.7 have no such flag, so its effect is unknown${hint}`);
}

/** Undefined for a Unix socket, or for anything that is not a URL with a port. */
export function addressOfUrl(url: string): Address | undefined {
  const [, host, port] = /^https?:\/\/\[?([^/\]]*?)\]?:(\d+)\/?$/i.exec(url.trim()) ?? [];
  return host === undefined ? undefined : withoutLocalhost({ host: host || "0.0.0.0", port: Number(port) });
}

export const isEverywhere = ({ host }: Address): boolean => host === "0.0.0.0" || host === "::";

function clientUrls(value: string, { settings: chosen }: Choices): Outcome {
  const urls = value.split(",");
  const secure = urls.filter((url) => /https:/i.test(url));
  if (secure.length > 0 && secure.length < urls.length) {
    const { settings } = listening("etcd.listen", secure);
    return blocking(
      "the etcd listener has one port, with TLS: move the clients of the other URLs there",
      settings,
    );
  }
  if (secure.length > 0 || urls.map(addressOfUrl).every((one) => one === undefined || isLoopback(one)))
    return listening("etcd.listen", urls);
  if (chosen["etcd.plain_http"] === "on") {
    const listener = listening("etcd.listen", urls);
    return {
      ...listener,
      note: `${listener.note}; without TLS`,
      settings: { ...listener.settings, "etcd.plain_http": "on" },
    };
  }
  return blocking(
    "without TLS, passwords and data cross the network in clear text: first give etcd a certificate and switch its clients to https, or run kvadm migrate plan --plain-http",
  );
}

/** For each port, the setting that restricts it to specific addresses. */
export const HOSTS_SETTINGS = {
  "etcd.listen": "etcd.listen_hosts",
  "etcd.metrics_listen": "etcd.metrics_hosts",
};

/** Given several addresses, kvd binds the wildcard address and serves only those. In Go, 0.0.0.0 includes IPv6. */
function listening(setting: keyof typeof HOSTS_SETTINGS, urls: readonly string[]): Outcome {
  const addresses = urls
    .flatMap((url) => addressOfUrl(url) ?? [])
    .filter(({ host }) => isIP(host) !== 0)
    .map(({ host, port }) => ({ host: host === "0.0.0.0" ? "::" : host, port }));
  const [first] = addresses;
  if (first === undefined) return blocking("kvd listens only on an IP address with a port: add such a URL");
  const hosts = new Set(addresses.map(({ host }) => host));
  const all = [...hosts].some((host) => isIP(host) === 6) ? "::" : "0.0.0.0";
  const isOne = hosts.size === 1 || addresses.every(isLoopback);
  const settings = {
    [setting]: formatEndpoint(isOne ? first : { host: all, port: first.port }),
    ...(!isOne && !hosts.has("::") && { [HOSTS_SETTINGS[setting]]: [...hosts].join() }),
  };
  if (
    addresses.length < urls.length ||
    addresses.some(({ port }) => port !== first.port) ||
    (isOne && hosts.size > 1)
  )
    return blocking(
      `kvd listens only on ${settings[setting]}: move the clients of the other URLs there`,
      settings,
    );
  return carried(settings);
}

/** The database size at which etcd refuses writes. */
export function quotaBytesOf(flags: EtcdFlags | undefined): number {
  const bytes = numberOf(flags?.get("quota-backend-bytes") ?? "0");
  return bytes < 0 ? Number.POSITIVE_INFINITY : bytes || DEFAULT_QUOTA_BYTES;
}

/** Go allows underscores, and treats a leading zero as octal. */
const numberOf = (value: string): number => Number(value.replaceAll("_", "").replace(/^0(?=\d)/, "0o"));

function numbered(rule: (count: number) => Outcome): Rule {
  return (value) => {
    const count = numberOf(value);
    return Number.isSafeInteger(count) ? rule(count) : blocking("expected an integer");
  };
}

function retention(value: string, flags: EtcdFlags): Outcome {
  const isCount = /^\d+$/.test(value);
  const ms = durationMs(isCount ? `${value}h` : value);
  if (ms === undefined) return blocking("expected an integer or a duration such as 30m");
  const isByRevision = flags.get("auto-compaction-mode") === "revision";
  if (ms === 0 || (isByRevision && !isCount))
    return notNeeded("kvd keeps a million revisions, unless a client compacts them");
  if (isByRevision)
    return carried({
      "history.revisions": `${Math.min(Math.max(Number(value), REVISIONS.min), REVISIONS.max)}`,
    });
  const age = showDuration(Math.min(Math.max(ms, 1000), TTL_MS_MAX));
  return carried({ "history.age": age, "history.auto_compact": "on" });
}

import { isIP } from "node:net";
import { resolve } from "node:path";
import { isMap, isScalar, type Scalar, type YAMLMap } from "yaml";
import { z } from "zod";
import {
  DISK_TIMEOUT_MS,
  ELECTION_TIMEOUT_MS,
  ELECTION_TIMEOUT_MS_MIN,
  TTL_MS_MAX,
  TXN_OPERATIONS_MAX,
} from "../../core/base/limits.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { choiceOf } from "../../core/base/text/choice.ts";
import { durationMs } from "../../core/base/text/duration.ts";
import { formatEndpoint, isLoopback, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import { nearestName } from "../../core/base/text/nearest.ts";
import { SIZE_FORMS, sizeBytes } from "../../core/base/text/size.ts";
import { yesOrNo } from "../../core/base/text/yes-no.ts";
import { LOG_TAIL, type LogTailBounds } from "../../core/paxos/log/log-tail.ts";
import { DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_SAFE } from "../../core/transport/packets/packet.ts";
import { PROBLEMS_MAX, readYaml } from "../../system/files/yaml-file.ts";
import { listenAddress } from "../../system/text/listen-address.ts";
import { pathFlaw } from "../../system/text/path-text.ts";
import type { RecorderSettings } from "../recorder/recorder.ts";
import { LOG_FORMATS, LOG_LEVELS } from "../runtime/base/log.ts";
import type { HistoryWindow, SnapshotPeriod, SpaceLimits } from "../runtime/base/node-options.ts";
import { HISTORY_WINDOW } from "../runtime/history/compaction.ts";
import { SNAPSHOT_PERIOD } from "../runtime/snapshots/snapshot-maker.ts";
import {
  CLIENT_CERT_RULES,
  type EtcdSetting,
  etcdConflict,
  etcdSetting,
  hostsIn,
  OWN_HOST,
} from "./etcd-config.ts";
import { type HttpSetting, httpConfig, httpConflict } from "./http-config.ts";
import type { TlsSetting } from "./tls-config.ts";

/** The settings of one node. */
export interface Config {
  readonly name: string | undefined;
  readonly data_dir: string;
  readonly listen: Address | undefined;
  /** The maximum UDP payload size on this node's links, in both directions. */
  readonly datagramBytesMax: number | undefined;
  readonly electionTimeoutMs: number;
  readonly diskTimeoutMs: number;
  /** `auto` enables encryption if the data directory has keys. */
  readonly security: "encrypted" | "plain" | "auto";
  readonly log_level: (typeof LOG_LEVELS)[number];
  readonly log_format: (typeof LOG_FORMATS)[number];
  readonly trace: string | undefined;
  /** Undefined when the recorder is turned off. */
  readonly recorder: RecorderSettings | undefined;
  readonly keyLog: string | undefined;
  readonly backupKey: string | undefined;
  readonly history: HistoryWindow;
  readonly tail: LogTailBounds;
  readonly snapshotPeriod: SnapshotPeriod;
  readonly space: SpaceLimits;
  readonly tls: TlsSetting;
  /** Undefined when there is no HTTP interface. */
  readonly http: HttpSetting | undefined;
  /** Undefined when there is no etcd listener. */
  readonly etcd: EtcdSetting | undefined;
}

/** Reads a scalar as text, whatever its YAML type. `read` returns undefined if the text breaks `rule`. */
function setting<Value>(rule: string, read: (text: string) => Value | undefined) {
  return z.unknown().transform((given, context) => {
    const isWord = typeof given === "string" || typeof given === "number" || typeof given === "boolean";
    const value = isWord ? read(`${given}`) : undefined;
    if (value !== undefined) return value;
    context.addIssue({ code: "custom", message: rule });
    return z.NEVER;
  });
}

const hostList = () =>
  setting("must be a comma-separated list of host names or IP addresses", (text) =>
    /^[\w.:*-]+(?:\s*,\s*[\w.:*-]+)*$/.test(text) ? text : undefined,
  ).optional();

const size = () =>
  setting(`a size is required: ${SIZE_FORMS}`, (text) => (sizeBytes(text) ? text : undefined));

const count = (max = 1e9) =>
  setting(`must be an integer from 1 to ${max}`, (text) =>
    /^\d+$/.test(text) && isBetween(Number(text), 1, max) ? Number(text) : undefined,
  );

const choice = <Choice extends string>(
  choices: readonly Choice[],
  others: Readonly<Record<string, Choice>> = {},
) =>
  setting(
    `must be one of ${choices.join(", ")}`,
    (text) => choiceOf(text, choices) ?? others[choiceOf(text, Object.keys(others)) ?? ""],
  );

/** A path that passes `pathFlaw`. */
const path = (rule: string) =>
  z
    .string({ error: rule })
    .min(1, rule)
    .superRefine((text, context) => {
      // `trace: on` is not a file name.
      const flaw = text === "" || yesOrNo(text) !== undefined ? "a path is required" : pathFlaw(text);
      if (flaw !== undefined) context.addIssue({ code: "custom", message: `${rule}: ${flaw}` });
    });

/** A path, or a word such as `off`. */
const pathOrOff = (rule: string) =>
  z.preprocess((given) => (isOff(given) ? undefined : given), path(rule).optional()).optional();

function isOff(given: unknown): boolean {
  return (typeof given === "string" || typeof given === "boolean") && yesOrNo(`${given}`) === false;
}

const endpoint = (rule: string) =>
  setting(rule, (text) => {
    const address = listenAddress(text);
    return address && formatEndpoint(address);
  });

const endpointOrOff = () =>
  setting("must be IP:PORT or off", (text) => {
    const address = listenAddress(text);
    return isOff(text) ? "off" : address && formatEndpoint(address);
  });

const onOrOff = () =>
  setting("must be on or off", (text) => {
    const isOn = yesOrNo(text);
    return isOn === undefined ? undefined : isOn ? "on" : "off";
  });

const LEVEL_NAMES = { warn: "warning", err: "error" } as const;

const SECURITY = ["encrypted", "plain", "auto"] as const;

const localHosts = () =>
  setting(`must be a comma-separated list of IP addresses or ${OWN_HOST}`, (text) =>
    hostsIn(text)?.every((host) => host === OWN_HOST || isIP(host) !== 0) ? text : undefined,
  ).optional();

const SETTINGS = {
  name: z.string({ error: "a name is required" }).min(1, "a name is required").optional(),
  data_dir: path("a directory is required: the one created by kvd init"),
  listen: endpoint("IP:PORT is required").optional(),
  datagram_max: setting("must be a size from 1200 to 60KiB", (text) =>
    isBetween(sizeBytes(text), DATAGRAM_BYTES_SAFE, DATAGRAM_BYTES_MAX) ? text : undefined,
  ).default("60KiB"),
  election_timeout: setting("must be a duration from 300ms to 60s", (text) =>
    isBetween(durationMs(text), ELECTION_TIMEOUT_MS_MIN, 60_000) ? text : undefined,
  ).default("1s"),
  security: choice(SECURITY).default("encrypted"),
  log_level: choice(LOG_LEVELS, LEVEL_NAMES).default("info"),
  log_format: choice(LOG_FORMATS).default("text"),
  trace: pathOrOff("must be a file path or off"),
  key_log: pathOrOff("must be a file path or off"),
  backup_key: pathOrOff("must be a file path or off"),
  "recorder.memory": setting("must be a size from 4MiB to 256MiB, or off", (text) => {
    if (isOff(text)) return "off";
    return isBetween(sizeBytes(text), 4 * 2 ** 20, 256 * 2 ** 20) ? text : undefined;
  }).default("16MiB"),
  "recorder.keys": choice(["hashed", "plain"]).default("hashed"),
  "history.age": setting("must be a duration from 1s to 87600h", (text) =>
    isBetween(durationMs(text), 1000, TTL_MS_MAX) ? text : undefined,
  ).default("1h"),
  "history.revisions": count().default(HISTORY_WINDOW.revisions),
  "history.auto_compact": onOrOff().default("off"),
  "tail.slots": count().default(LOG_TAIL.slots),
  "tail.bytes": size().default("64MiB"),
  "snapshot.slots": count().default(SNAPSHOT_PERIOD.slots),
  "snapshot.bytes": size().default("256MiB"),
  "disk.reserve": size().optional(),
  "disk.quota": size().optional(),
  "disk.timeout": setting("must be a duration from 5s to 24h", (text) =>
    isBetween(durationMs(text), 5_000, 24 * 3_600_000) ? text : undefined,
  ).default("5m"),
  "tls.cert": pathOrOff("a file is required"),
  "tls.key": pathOrOff("a file is required"),
  "tls.ca": pathOrOff("a file is required"),
  "tls.trust_roots": onOrOff().default("off"),
  "tls.crl": pathOrOff("a file is required"),
  "tls.allowed_hosts": hostList(),
  "tls.required_hosts": hostList(),
  "http.listen": endpointOrOff().default("127.0.0.1:7480"),
  "http.auth": choice(["off", "token"], { no: "off", false: "off", "0": "off" }).optional(),
  "http.tls.cert": pathOrOff("a file is required"),
  "http.tls.key": pathOrOff("a file is required"),
  "etcd.listen": endpointOrOff().default("off"),
  "etcd.listen_hosts": localHosts(),
  // Members exchange this address in the hello message, which must fit in one datagram.
  "etcd.advertise": setting("HOST:PORT is required", (text) => {
    const address = /^[^/]{1,255}:\d+$/.test(text) ? parseEndpoint(text) : undefined;
    return address && formatEndpoint(address);
  }).optional(),
  // kubeadm 1.34 rejects etcd older than 3.5.24, and Kubernetes enables features based on the version.
  "etcd.version": setting(
    "a version such as 3.5.30 is required",
    (text) => /^3\.\d{1,3}\.\d{1,3}$/.exec(text)?.[0],
  ).default("3.5.30"),
  "etcd.max_txn_ops": count(TXN_OPERATIONS_MAX).default(128),
  "etcd.metrics_listen": endpointOrOff().default("off"),
  "etcd.metrics_hosts": localHosts(),
  "etcd.plain_http": onOrOff().default("off"),
  "etcd.client_cert": choice(CLIENT_CERT_RULES).default("optional"),
  "etcd.trust_authority": onOrOff().default("off"),
  "etcd.open_member_list": onOrOff().default("off"),
  "etcd.partial_auth": onOrOff().default("off"),
} as const;

type Key = keyof typeof SETTINGS;
type Checked = z.infer<z.ZodObject<typeof SETTINGS>>;
export const SETTING_KEYS = Object.keys(SETTINGS) as readonly Key[];

/** One setting, as `--print-config` shows it. */
export interface Setting {
  readonly key: Key;
  readonly value: string | undefined;
  /** `default`, `FILE:LINE`, or the name of an environment variable or flag. */
  readonly origin: string;
}

export interface LoadedConfig {
  readonly config: Config;
  readonly settings: readonly Setting[];
}

export interface ConfigSources {
  /** Undefined if no file was specified. */
  readonly file: { readonly path: string; readonly text: string } | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Flag values, keyed by setting. */
  readonly flags: Readonly<Partial<Record<Key, string>>>;
  /** Whether a data directory has a certificate from kvadm, or may get one. Defaults to false. */
  readonly mayHaveCertificate?: (directory: string) => boolean;
  /** The settings that a data directory inherited from the other members. Defaults to none. */
  readonly readInherited?: (directory: string) => ConfigSources["file"];
}

interface Given {
  readonly value: unknown;
  readonly origin: string;
  /** Set if the value came from the file. */
  readonly line?: number;
}

/** A configuration error. */
interface Problem {
  readonly text: string;
  readonly line?: number | undefined;
}

/**
 * Merges flags, environment, file and inherited settings, in that order of precedence. Throws one usage error that lists
 * every problem with its location, rule and value.
 */
export function loadConfig(sources: ConfigSources): LoadedConfig {
  const problems: Problem[] = [];
  const { environment, file } = sources;
  const fromFile = file === undefined ? new Map<string, Given>() : readFile(file, problems);
  const directory = (givenBy("data_dir", sources) ?? fromFile?.get("data_dir"))?.value;
  const inherited = typeof directory === "string" ? inheritedIn(directory, sources, problems) : undefined;
  const settings: Setting[] = [];
  const values: Partial<Record<Key, unknown>> = {};
  // If the file cannot be parsed, its settings must not also be reported as missing.
  for (const key of fromFile === undefined ? [] : SETTING_KEYS) {
    const given = givenBy(key, sources) ??
      fromFile?.get(key) ??
      inherited?.get(key) ?? { value: undefined, origin: "default" };
    const { value } = given;
    const parsed = SETTINGS[key].safeParse(typeof value === "string" ? value.trim() : value);
    if (!parsed.success) {
      const rule = parsed.error.issues[0]?.message ?? "not allowed";
      problems.push({ text: explainInvalid(key, { given, rule, file }), line: given.line });
      continue;
    }
    values[key] = parsed.data;
    settings.push({ key, value: textOf(parsed.data), origin: given.origin });
  }
  problems.push(...unknownVariables(environment));
  if (problems.length > 0) throw configError(problems);
  const checked = z.object(SETTINGS).parse(values);
  const hasCertificate = checked["tls.cert"] !== undefined || sources.mayHaveCertificate?.(checked.data_dir);
  const conflict =
    listenConflict(checked) ??
    tlsConflict(checked) ??
    httpConflict(checked, hasCertificate) ??
    etcdConflict(checked);
  if (conflict !== undefined) {
    const { key, rule } = conflict;
    const origin = settings.find((setting) => setting.key === key)?.origin ?? "default";
    const given = { value: checked[key] ?? "not set", origin };
    throw configError([{ text: explainInvalid(key, { given, rule, file }) }]);
  }
  return { config: toConfig(checked), settings };
}

function inheritedIn(
  directory: string,
  { readInherited }: ConfigSources,
  problems: Problem[],
): ReadonlyMap<string, Given> {
  const file = readInherited?.(directory);
  const entries = [...((file && readFile(file, problems)) ?? [])];
  return new Map(
    entries.map(([key, given]) => {
      const isPath = /^tls\.(?:cert|key|ca|crl)$/.test(key);
      return [key, isPath ? { ...given, value: resolve(directory, String(given.value)) } : given];
    }),
  );
}

function listenConflict({
  listen,
  security,
}: Checked): { readonly key: Key; readonly rule: string } | undefined {
  const address = parseEndpoint(listen ?? "");
  if (security !== "plain" || address === undefined || isLoopback(address)) return undefined;
  const rule =
    "with security: plain kvd listens only on loopback (127.0.0.1 or ::1), because nothing is encrypted";
  return { key: "listen", rule };
}

function tlsConflict(checked: Checked): { readonly key: Key; readonly rule: string } | undefined {
  const [cert, key] = [checked["tls.cert"], checked["tls.key"]];
  if ((cert === undefined) === (key === undefined)) return undefined;
  return {
    key: cert === undefined ? "tls.cert" : "tls.key",
    rule: "tls.cert and tls.key must be set together",
  };
}

/** Undefined if the setting has no fixed default. */
export function defaultOf(key: Key): string | undefined {
  return textOf(SETTINGS[key].safeParse(undefined).data);
}

/** `KVD_SERVER_DATA_DIR` for `data_dir`. */
export function variableOf(key: string): string {
  return `KVD_SERVER_${key.toUpperCase().replaceAll(".", "_")}`;
}

/** `data-dir` for `data_dir`, `http-listen` for `http.listen`. */
export function flagOf(key: string): string {
  return key.replaceAll(/[_.]/g, "-");
}

function givenBy(key: Key, { flags, environment }: ConfigSources): Given | undefined {
  const flag = flags[key];
  if (flag !== undefined) return { value: flag, origin: `--${flagOf(key)}` };
  const names = [variableOf(key), ...(key === "tls.required_hosts" ? ["KVD_REQUIRED_HOSTS"] : [])];
  const origin = names.find((name) => environment[name] !== undefined);
  return origin === undefined ? undefined : { value: environment[origin], origin };
}

function toConfig(checked: Checked): Config {
  const requiredHosts = checked["tls.required_hosts"]?.split(/\s*,\s*/);
  const recorderBytes = sizeBytes(checked["recorder.memory"]);
  return {
    name: checked.name,
    data_dir: checked.data_dir,
    listen: checked.listen === undefined ? undefined : parseEndpoint(checked.listen),
    datagramBytesMax: sizeBytes(checked.datagram_max),
    electionTimeoutMs: durationMs(checked.election_timeout) ?? ELECTION_TIMEOUT_MS,
    security: checked.security,
    log_level: checked.log_level,
    log_format: checked.log_format,
    trace: checked.trace,
    recorder:
      recorderBytes === undefined ? undefined : { bytes: recorderBytes, keys: checked["recorder.keys"] },
    keyLog: checked.key_log,
    backupKey: checked.backup_key,
    history: {
      ageMs: durationMs(checked["history.age"]) ?? HISTORY_WINDOW.ageMs,
      revisions: checked["history.revisions"],
      ...(checked["history.auto_compact"] === "on" && { compactsForEtcd: true }),
    },
    tail: { slots: checked["tail.slots"], bytes: sizeBytes(checked["tail.bytes"]) ?? LOG_TAIL.bytes },
    snapshotPeriod: {
      slots: checked["snapshot.slots"],
      bytes: sizeBytes(checked["snapshot.bytes"]) ?? SNAPSHOT_PERIOD.bytes,
    },
    diskTimeoutMs: durationMs(checked["disk.timeout"]) ?? DISK_TIMEOUT_MS,
    space: {
      reserveBytes: sizeBytes(checked["disk.reserve"] ?? ""),
      quotaBytes: sizeBytes(checked["disk.quota"] ?? ""),
    },
    tls: {
      cert: checked["tls.cert"],
      key: checked["tls.key"],
      ca: checked["tls.ca"],
      ...(checked["tls.trust_roots"] === "on" && { trustsRoots: true }),
      crl: checked["tls.crl"],
      allowedHosts: checked["tls.allowed_hosts"]?.split(/\s*,\s*/),
      ...(requiredHosts && { requiredHosts }),
    },
    http: httpConfig(checked, requiredHosts),
    etcd: etcdSetting(checked),
  };
}

/** Undefined if the file is not a YAML map. */
function readFile(
  { path, text }: NonNullable<ConfigSources["file"]>,
  problems: Problem[],
): ReadonlyMap<string, Given> | undefined {
  const { document, lineOf, problems: flaws } = readYaml(text);
  for (const { line, reason } of flaws) problems.push({ text: `${path}:${line}: not YAML: ${reason}`, line });
  if (flaws.length > 0) return undefined;
  const given = new Map<string, Given>();
  if (document.contents === null) return given;
  if (!isMap(document.contents)) {
    problems.push({ text: `${path}:1: expected 'setting: value' lines`, line: 1 });
    return undefined;
  }
  for (const { name, offset, value } of namedValues(document.contents, "")) {
    const line = lineOf(offset);
    if (!(SETTING_KEYS as readonly string[]).includes(name)) {
      if (problems.length < PROBLEMS_MAX)
        problems.push({ text: `${path}:${line}: ${explainUnknown(name)}`, line });
      continue;
    }
    const hasScalar = isScalar(value) && value.value !== null;
    given.set(name, {
      value: hasScalar ? scalarValue(value) : document.createNode(value).toJSON(),
      origin: `${path}:${line}`,
      line,
    });
  }
  return given;
}

/** YAML reads `10.000` as ten, but many people mean ten thousand. Treating it as a string rejects it. */
function scalarValue({ source = "", value }: Scalar): unknown {
  return /^\d{1,3}\.\d{3}$/.test(source) ? source : value;
}

interface NamedValue {
  readonly name: string;
  readonly offset: number;
  readonly value: unknown;
}

/** Flattens sections into dotted names such as `http.listen`. */
function namedValues(map: YAMLMap, section: string): readonly NamedValue[] {
  return map.items.flatMap(({ key, value }): readonly NamedValue[] => {
    const name = `${section}${isScalar(key) ? String(key.value) : "?"}`;
    if (isMap(value) && SETTING_KEYS.some((known) => known.startsWith(`${name}.`)))
      return namedValues(value, `${name}.`);
    return [{ name, offset: isScalar(key) ? (key.range?.[0] ?? 0) : 0, value }];
  });
}

function unknownVariables(environment: ConfigSources["environment"]): readonly Problem[] {
  const known = SETTING_KEYS.map(variableOf);
  return Object.keys(environment)
    .filter((name) => name.startsWith("KVD_SERVER_") && !known.includes(name))
    .filter((name) => !isOfService(name, environment[name] ?? ""))
    .map((name) => {
      const nearest = nearestName(name, known);
      const hint = nearest === undefined ? "" : `; did you mean ${nearest}?`;
      return { text: `the environment variable ${name} is not a setting${hint}` };
    });
}

/** Kubernetes gives every pod such variables for each Service, whose name may begin with `kvd-server`. */
function isOfService(name: string, value: string): boolean {
  if (name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//.test(value)) return true;
  return /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?)$/.test(
    name,
  );
}

function explainUnknown(name: string): string {
  if (SETTING_KEYS.some((known) => known.startsWith(`${name}.`)))
    return `'${name}' begins a section: put its settings on the lines below, indented by two spaces`;
  const nearest = nearestName(name, SETTING_KEYS);
  const hint =
    nearest === undefined ? `valid settings are ${SETTING_KEYS.join(", ")}` : `did you mean '${nearest}'?`;
  return `'${name}' is not a setting; ${hint}`;
}

interface Invalid {
  readonly given: Given;
  readonly rule: string;
  readonly file: ConfigSources["file"];
}

function explainInvalid(key: Key, { given, rule, file }: Invalid): string {
  if (given.value === undefined || given.value === null) {
    const where = given.origin === "default" ? (file?.path ?? "no configuration file") : given.origin;
    const places = `set it in the file, or with --${flagOf(key)} or ${variableOf(key)}`;
    return `${where}: ${key} is not set: ${rule}; ${places}`;
  }
  return `${given.origin}: ${key}: ${rule}; got ${JSON.stringify(given.value)}`;
}

/** One line per problem, starting with file errors in line order. */
function configError(problems: readonly Problem[]): ProgramError {
  const ordered = problems.toSorted(
    (left, right) => (left.line ?? Number.MAX_SAFE_INTEGER) - (right.line ?? Number.MAX_SAFE_INTEGER),
  );
  const texts = ordered.map(({ text }) => text);
  return new ProgramError(texts.join("\n"), {
    reason: "usage",
    code: "config",
    details: { problems: texts },
  });
}

function textOf(value: string | number | undefined): string | undefined {
  return value === undefined ? undefined : String(value);
}

function isBetween(value: number | undefined, min: number, max: number): boolean {
  return value !== undefined && value >= min && value <= max;
}

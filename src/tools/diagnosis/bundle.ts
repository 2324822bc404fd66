import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Client } from "../../client/client.ts";
import { formatBallot, slot } from "../../core/base/ids.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { FAULT_FILES } from "../../node/daemon/fault-file.ts";
import type { Capture } from "../../node/recorder/capture.ts";
import { encodeCapture, readCapture } from "../../node/recorder/capture-file.ts";
import { closing } from "../../system/files/descriptors.ts";
import { readOwned } from "../../system/files/owner.ts";
import { formatTable } from "../../system/text/table.ts";
import { type ClusterProbe, probeCluster } from "../monitor/cluster-probe.ts";
import { type Answered, answeredOf, doctorText } from "../monitor/findings.ts";
import { groupTable, jsonGroups } from "../monitor/group-table.ts";
import { jsonMember } from "../monitor/member-json.ts";
import { statusTable } from "../monitor/status-table.ts";
import { gatherCapture } from "./gather-capture.ts";
import { hostFacts, journalTail } from "./host-facts.ts";
import { withoutKeyPrefixes, withoutSecretSettings, withoutSecrets } from "./redaction.ts";

const SLOTS = 200;
/** Longer files are truncated to a tail of this size. */
const TAIL_BYTES = 1024 * 1024;
const CONFIG_DIRECTORY = "/etc/kvd";
/** The parent of the packaged nodes' data directories. */
const DATA_DIRECTORIES = "/var/lib/kvd";
const CAPTURE_MS = 10 * 60_000;

type Content = string | Uint8Array;

/** A bundle's files by name, and the items that could not be collected. */
export interface Bundle {
  readonly files: ReadonlyMap<string, Content>;
  readonly missing: readonly string[];
}

export interface BundleOptions {
  /** Configuration files besides those in /etc/kvd. */
  readonly configs: readonly string[];
  /** Daemon log files. */
  readonly logs: readonly string[];
  /** A directory on the disk to describe, which may hold recordings of faults. */
  readonly directory: string;
  readonly timeoutMs: number;
  /** Renders a node status as `/metrics` output. */
  readonly metricsOf: (status: NodeStatus) => Promise<string>;
  /** Runs `use` with a client. Rejects if no member responds. */
  readonly withClient: <T>(use: (client: Client) => Promise<T>) => Promise<T>;
}

/** Collects a bundle and lists whatever is unavailable. It contains no user data. */
export async function gatherBundle(options: BundleOptions): Promise<Bundle> {
  const files = new Map<string, Content>();
  const missing: string[] = [];
  const add: Add = async (name, make) => {
    try {
      const content = await make();
      files.set(name, typeof content === "string" ? withoutSecrets(withoutKeyPrefixes(content)) : content);
    } catch (error) {
      missing.push(`${name}: ${error instanceof Error ? error.message : String(error)}`);
    }
  };
  await addCluster(options, add);
  await add("host.txt", () => hostFacts(options.directory));
  await add("environment.txt", environmentText);
  await add("journal.txt", async () => withoutSecretSettings(await journalTail()));
  for (const path of [...defaultConfigs(), ...options.configs])
    await add(`config/${nameFor(path)}`, () => withoutSecretSettings(tailOf(path)));
  for (const path of options.logs)
    await add(`log/${nameFor(path)}`, () => withoutSecretSettings(tailOf(path)));
  for (const path of faultFiles(options.directory))
    await add(`faults/${nameFor(path)}`, async () => shareable(await faultIn(path)));
  return { files, missing };
}

type Add = (name: string, make: () => Content | Promise<Content>) => Promise<void>;

async function addCluster({ withClient, timeoutMs, metricsOf }: BundleOptions, add: Add): Promise<void> {
  const looking = withClient(async (client) => {
    const examination = await probeCluster(client, timeoutMs);
    const answered = answeredOf(examination.members);
    for (const member of answered) await add(`slots/${member.name}.txt`, () => slotsOf(client, member));
    await add("cluster.capture", async () =>
      shareable(
        await gatherCapture(client, examination.members, { lastMs: CAPTURE_MS, group: 0, timeoutMs }),
      ),
    );
    const { groups } = examination;
    if (groups !== undefined) {
      await add("groups.txt", () => groupTable(groups, Number.POSITIVE_INFINITY));
      await add("groups.json", () => jsonText(jsonGroups(groups)));
    }
    return examination;
  });
  const examined = (show: (examination: ClusterProbe) => string) => async () => show(await looking);
  await add(
    "status.txt",
    examined(({ members }) => statusTable(members)),
  );
  await add(
    "status.json",
    examined(({ members }) => jsonText(members.map(jsonMember))),
  );
  await add(
    "doctor.txt",
    examined(({ findings }) => doctorText(findings)),
  );
  const members = await looking.then(
    (examination) => examination.members,
    () => [],
  );
  for (const { name, status } of members) {
    await add(`metrics/${name}.txt`, () => {
      if (status === undefined) throw new Error("no answer");
      return metricsOf(status);
    });
  }
}

function shareable(capture: Capture): Uint8Array {
  const unhashed = capture.parts.find(({ head }) => head.keys === "plain");
  if (unhashed !== undefined)
    throw new Error(`${unhashed.head.node} records plaintext keys, which must not be included in a bundle`);
  return encodeCapture(capture);
}

/** Finds recordings in this directory, its immediate subdirectories, and the package's directory. */
function faultFiles(directory: string): readonly string[] {
  const directories = new Set([resolve(directory), ...entriesOf(directory), ...entriesOf(DATA_DIRECTORIES)]);
  return [...directories]
    .flatMap((one) => Object.values(FAULT_FILES).map((name) => join(one, name)))
    .filter(existsSync);
}

function entriesOf(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => resolve(directory, name));
  } catch {
    return [];
  }
}

/** The sizes and operation kinds of the last slots in a node's log. */
async function slotsOf(client: Client, { address, status }: Answered): Promise<string> {
  const from = slot(Math.max(0, status.end - SLOTS));
  const page = await client.operator.log(address, { from, limit: SLOTS });
  const rows = page.slots.map(({ slot: at, ballot, kind, bytes, commands, operations }) => [
    `${at}`,
    formatBallot(ballot),
    kind,
    `${bytes}`,
    `${commands}`,
    [...operations].map(([name, count]) => `${count} ${name}`).join(", "),
  ]);
  return formatTable(["SLOT", "BALLOT", "KIND", "BYTES", "COMMANDS", "OPERATIONS"], rows);
}

const jsonText = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

function environmentText(): string {
  const own = Object.entries(process.env).filter(([name]) => /^(KVD|KVCLI|NODE)_/.test(name));
  return withoutSecretSettings(own.map(([name, value]) => `${name}=${value ?? ""}\n`).join(""));
}

/** The package's configuration files, and any that an operator added beside them. */
function defaultConfigs(): readonly string[] {
  try {
    const names = readdirSync(CONFIG_DIRECTORY).filter((name) => name.endsWith(".yaml"));
    return [...names.sort().map((name) => `${CONFIG_DIRECTORY}/${name}`), "/etc/default/kvd"];
  } catch {
    return [];
  }
}

/** `etc-kvd-kvd.yaml` for `/etc/kvd/kvd.yaml`. */
function nameFor(path: string): string {
  const safe = path.replaceAll(/[^\w.-]+/g, "-").replace(/^[-.]+/, "");
  return safe.slice(-60) || "file";
}

function openOwned(path: string): number {
  return readOwned(path, (file) => openSync(file, "r"));
}

async function faultIn(path: string): Promise<Capture> {
  const file = openOwned(path);
  return readCapture(`/dev/fd/${file}`).finally(() => closeSync(file));
}

function tailOf(path: string): string {
  using file = closing(openOwned(path));
  const bytes = fstatSync(file.fd).size;
  const tail = Buffer.alloc(Math.min(bytes, TAIL_BYTES));
  const text = tail.toString("utf8", 0, readSync(file.fd, tail, 0, tail.length, bytes - tail.length));
  // Redaction would not recognize a line whose start is cut off.
  return bytes > tail.length ? text.replace(/.*\n?/, "") : text;
}

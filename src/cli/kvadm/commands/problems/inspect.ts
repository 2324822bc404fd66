import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { formatBallot } from "../../../../core/base/ids.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import type { Command as LoggedCommand, Operation } from "../../../../core/kv/command.ts";
import type { LogEntry } from "../../../../core/paxos/log/log-reader.ts";
import { lowestOf } from "../../../../core/paxos/log/slot-set.ts";
import type { Membership } from "../../../../core/paxos/membership/membership.ts";
import { memberOf } from "../../../../core/paxos/membership/membership-step.ts";
import { decodeBatch } from "../../../../core/wire/commands/command-codec.ts";
import { ownMember } from "../../../../node/runtime/base/roster.ts";
import { dataDirectoryProblem } from "../../../../node/storage/directory/data-directory-problem.ts";
import { refuseSameProcessId } from "../../../../node/storage/directory/directory-lock.ts";
import { groupPath } from "../../../../node/storage/group-directory.ts";
import {
  type GroupLog,
  type OfflineLog,
  readLogOffline,
} from "../../../../node/storage/offline/offline-log.ts";
import {
  type OfflineSnapshot,
  type OfflineState,
  readSnapshotsOffline,
  readStateOffline,
} from "../../../../node/storage/offline/offline-state.ts";
import { requireEngine } from "../../../../system/io/lmdb-engine.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { titledText } from "../../../../system/text/table.ts";
import {
  formatFields,
  formatLine,
  pageFields,
  pagesText,
  snapshotFields,
  snapshotLine,
  stateFields,
  stateLines,
  type TitledLine,
} from "../../../../tools/diagnosis/state-lines.ts";
import { groupName } from "../../../../tools/monitor/group-poll.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { quoteBytes } from "../../../shared/words/words.ts";
import { GROUP_OPTION, groupOption } from "../../shards/group-option.ts";

/** A single lost record can mark an arbitrarily long gap as damaged. */
const LISTED_SLOTS_MAX = 100_000;

const SLOTS_SHOWN = 20;

/** `kvadm inspect DATA-DIR`: reads a node's files directly. */
export const inspectCommand: Command = {
  usage: "inspect <data-dir>",
  describe: "inspect a data directory",
  details: "Shows its identity, log and state, and verifies every log record.",
  positionals: { "data-dir": { type: "string", describe: "a data directory, or a copy of one" } },
  options: {
    log: { type: "boolean", describe: "list log slots; the latest unless --from is given" },
    from: { type: "string", describe: "with --log: the first slot to list" },
    limit: { type: "string", describe: `with --log: how many slots [${SLOTS_SHOWN}]` },
    ...GROUP_OPTION,
  },
  examples: [
    ["$0 inspect /var/lib/kvd/main", "identity, members, promise, watermarks, state, snapshots, files"],
    ["$0 inspect /var/lib/kvd/main --log --limit 100", "recent proposals: slot, ballot, size, operations"],
    ["$0 inspect copy/ -o json", "for scripts"],
  ],
  run: inspect,
};

async function inspect(run: Run): Promise<Result> {
  // Otherwise intact files would be reported as unreadable.
  requireEngine();
  const path = run.args.text("data-dir");
  const isLog = run.args.flag("log");
  const from = wholeNumber(run, "from");
  const limit = wholeNumber(run, "limit") ?? SLOTS_SHOWN;
  if (!isLog && (run.args.optionalText("from") ?? run.args.optionalText("limit")) !== undefined)
    throw usageError("--from and --limit require --log");
  const id = groupOption(run);
  await using home = await open(path);
  const log = [home, ...home.others].find(({ group }) => group === id);
  if (log === undefined) throw usageError(`${path} has no group ${id}: omit --group to list its groups`);
  if (isLog) {
    return {
      ...slotsResult(run, slotsOf(log, from, limit)),
      status: log.recovered.damaged.length === 0 ? EXIT_CODES.done : EXIT_CODES.unhealthy,
    };
  }
  const own = await readGroup(path, log);
  const others: Directory[] = [];
  for (const other of log === home ? home.others : []) others.push(await readGroup(path, other));
  return {
    ...directoryResult(path, { ...own, membership: membershipOf(log, home), format: home.format }, others),
    status: [own, ...others].every(isWell) ? EXIT_CODES.done : EXIT_CODES.unhealthy,
  };
}

async function readGroup(root: string, log: GroupLog): Promise<Directory> {
  const [path, crypto] = [groupPath(root, log.group), new SystemCrypto()];
  return {
    log,
    state: await readStateOffline(path, log.stateNumber, crypto),
    snapshots: await readSnapshotsOffline(path, crypto),
  };
}

function isWell({ log, state }: Directory): boolean {
  const isLogWell = log.recovered.damaged.length === 0 && log.pages.kind === "sound";
  return isLogWell && state.kind === "state" && state.pages.kind === "sound";
}

/** Non-root groups store only member IDs. */
function membershipOf({ recovered }: GroupLog, home: GroupLog): Membership {
  const { membership } = recovered.membership;
  const members = membership.members.map((member) => ({
    ...(memberOf(home.recovered.membership.membership, member.id) ?? member),
    role: member.role,
  }));
  return { ...membership, members };
}

function groupLine({ log: { group, recovered }, state }: Directory): TitledLine {
  const holds =
    state.kind === "state"
      ? `has ${state.mark.machine.keyCount} keys; ${pagesText(state.pages)}`
      : `is unusable: ${state.reason}`;
  return [
    groupName(group),
    `chosen below ${recovered.learned}, ${recovered.damaged.length} slots damaged; ${state.directory} ${holds}`,
  ];
}

function groupFields({ log: { group, recovered }, state }: Directory): Json {
  return {
    group,
    learned: recovered.learned,
    damaged: lowestOf(recovered.damaged, LISTED_SLOTS_MAX),
    state: stateFields(state),
  };
}

async function open(path: string): Promise<OfflineLog> {
  try {
    refuseSameProcessId(path);
    return await readLogOffline(path, new SystemCrypto());
  } catch (error) {
    throw dataDirectoryProblem(error);
  }
}

function wholeNumber(run: Run, name: "from" | "limit"): number | undefined {
  const text = run.args.optionalText(name);
  if (text === undefined) return undefined;
  const value = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(value) && value > 0) return value;
  throw usageError(`--${name}: '${text}' is not a positive integer`);
}

/** Reads `limit` slots starting at `from`, or the last ones. Holds no more than that in memory. */
function slotsOf(log: GroupLog, from: number | undefined, limit: number): readonly LogEntry[] {
  const found: LogEntry[] = [];
  for (const entry of log.entries()) {
    if (from !== undefined && entry.slot < from) continue;
    if (from !== undefined && found.length === limit) break;
    found.push(entry);
    if (found.length > limit) found.shift();
  }
  return found;
}

function slotsResult(run: Run, entries: readonly LogEntry[]): Result {
  const lines = entries.map(slotLine);
  const header = ["SLOT", "BALLOT", "KIND", "BYTES", "COMMANDS", "WHAT"];
  return { kind: "slots", json: { slots: lines }, text: tableText(run, header, lines.map(cells)) };
}

const cells = ({ slot, ballot, kind, bytes, commands, what }: SlotLine): readonly string[] => [
  `${slot}`,
  ballot,
  kind,
  `${bytes}`,
  `${commands}`,
  what,
];

interface Directory {
  readonly log: GroupLog;
  readonly state: OfflineState;
  readonly snapshots: readonly OfflineSnapshot[];
}

function directoryResult(
  path: string,
  {
    log: { identity, recovered, pages },
    state,
    snapshots,
    membership,
    format,
  }: Directory & { readonly membership: Membership; readonly format: number },
  others: readonly Directory[],
): Result {
  const files = filesOf(path);
  const { node, clusterId, incarnation, startCount } = identity;
  const { since } = recovered.membership;
  const { name } = ownMember(identity);
  const members = membership.members.map(({ id, name: own, role, address }) => {
    return { id, name: own, role, endpoint: formatEndpoint(address) };
  });
  const log = {
    promised: formatBallot(recovered.promised),
    accepted_max: formatBallot(recovered.acceptedMax),
    first_kept: recovered.firstKept,
    learned: recovered.learned,
    end: recovered.end,
    digest: recovered.digest,
    pages: pageFields(pages),
    damaged: lowestOf(recovered.damaged, LISTED_SLOTS_MAX),
  };
  const ids = { cluster_id: clusterId.toHex(), incarnation: incarnation.toHex(), start_count: startCount };
  const group = { epoch: membership.epoch, members_since: since, members };
  const damage =
    log.damaged.length === 0
      ? "none"
      : `${recovered.damaged.length} slots: ${log.damaged.slice(0, 10).join(" ")}`;
  const slots = log.end > log.first_kept ? `slots ${log.first_kept} to ${log.end - 1}` : "no slots";
  const rows: readonly TitledLine[] = [
    ["node", `${name} (id ${node})`],
    ["cluster", ids.cluster_id],
    ["incarnation", ids.incarnation],
    ["starts", `${startCount}`],
    ["members", `of epoch ${membership.epoch}, from slot ${since} on`],
    ...members.map((member) => ["member", `${member.name}  ${member.endpoint}  ${member.role}`] as const),
    ["promised", log.promised],
    ["accepted", `up to ballot ${log.accepted_max}`],
    ["log", `${slots}, chosen below ${log.learned}, digest ${log.digest}`],
    ["", pagesText(pages)],
    ["damaged", damage],
    formatLine(format),
    ...stateLines(state),
    ...snapshots.map(snapshotLine),
    ...others.map(groupLine),
    ...files.map(({ file, bytes }) => ["file", `${file}  ${formatBytes(bytes)}`] as const),
  ];
  return {
    kind: "data_directory",
    json: {
      ...{ node: name, id: node, ...formatFields(format), ...ids, ...group, log, files },
      state: stateFields(state),
      snapshots: snapshots.map(snapshotFields),
      ...(others.length > 0 && { groups: others.map(groupFields) }),
    },
    text: titledText(rows),
  };
}

function filesOf(path: string): readonly { readonly file: string; readonly bytes: number }[] {
  return readdirSync(path, { recursive: true, encoding: "utf8" })
    .map((file) => ({ file, stats: statSync(join(path, file)) }))
    .filter(({ stats }) => stats.isFile())
    .map(({ file, stats }) => ({ file, bytes: stats.size }))
    .toSorted((left, right) => left.file.localeCompare(right.file, "en"));
}

/** The number of operations listed for a slot. A batch may hold thousands. */
const NAMED_MAX = 3;

/** A log slot, formatted for display. */
interface SlotLine {
  readonly slot: number;
  readonly ballot: string;
  readonly kind: string;
  readonly bytes: number;
  /** The number of commands; 0 unless the slot holds a batch. */
  readonly commands: number;
  /** A summary that names the first operations. */
  readonly what: string;
}

export function slotLine({ slot, ballot, value }: LogEntry): SlotLine {
  const common = { slot, ballot: formatBallot(ballot), kind: value.kind, bytes: value.bytes.length };
  if (value.kind !== "batch") return { ...common, commands: 0, what: "" };
  const batch = decodeBatch(value.bytes);
  if (typeof batch === "string") return { ...common, commands: 0, what: `malformed: ${batch}` };
  return { ...common, commands: batch.commands.length, what: whatOf(batch.commands) };
}

function whatOf(commands: readonly LoggedCommand[]): string {
  if (commands.length === 0) return "time alone";
  const named = commands.slice(0, NAMED_MAX).map(({ operation }) => operationText(operation));
  const unnamed = commands.length - named.length;
  return [...named, ...(unnamed > 0 ? [`and ${unnamed} more`] : [])].join("; ");
}

/** `put "app/a"`: values are omitted because they may be large or secret. */
function operationText(operation: Operation): string {
  switch (operation.kind) {
    case "modify":
      return `${operation.change.kind} ${quoteBytes(operation.key)}`;
    case "delete-range":
    case "clear-range":
      return `${operation.kind} from ${quoteBytes(operation.start)}`;
    case "put-all":
      return `put-all ${operation.entries.length} keys`;
    default:
      return "key" in operation ? `${operation.kind} ${quoteBytes(operation.key)}` : operation.kind;
  }
}

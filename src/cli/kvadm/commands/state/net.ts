import type { Client } from "../../../../client/client.ts";
import { metricOf } from "../../../../core/base/metrics.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { packetsIn } from "../../../../core/transport/packets/joined-packets.ts";
import type { NodeStatus, PeerStatus } from "../../../../core/wire/status-messages.ts";
import { parseKeyLog } from "../../../../node/daemon/key-log.ts";
import { readBytes, textIn } from "../../../../system/files/text-file.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { formatTable } from "../../../../system/text/table.ts";
import { PacketReader } from "../../../../tools/diagnosis/packet-lines.ts";
import { datagramsOf } from "../../../../tools/diagnosis/pcap.ts";
import { jsonPath } from "../../../../tools/monitor/member-json.ts";
import { absenceOf, type PolledMember, pollMembers } from "../../../../tools/monitor/poll.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { formatOf, jsonLine, printResult } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { canShowLive, type LiveSubject, showLive } from "../../live/live-view.ts";

const WATCH_MS = 1_000;
const HEADER = ["FROM", "TO", "RTT", "LOSS", "SENT", "LOST", "WINDOW", "QUEUED", "DATAGRAM", "KEYS"];
const DROPPED = "dropped_";

/** `kvadm net decode FILE`. */
const decodeCommand: Command = {
  usage: "decode <file>",
  describe: "decode packets captured by tcpdump",
  positionals: { file: { type: "string", describe: "the capture" } },
  options: {
    keys: { type: "string", describe: "the file written by kvd start --key-log; needed for encrypted links" },
  },
  examples: [["$0 net decode kvd.pcap --keys n1.secrets", "after tcpdump -i any -w kvd.pcap udp port 7400"]],
  run: decode,
};

/** `kvadm net`: shows the paths between members and the datagrams that each dropped. */
export const netCommand: Command = {
  usage: "net",
  describe: "show network statistics between members",
  details:
    "Shows each path's round-trip time, loss, window, datagram size and key age, and dropped datagrams.",
  options: { watch: { alias: "w", type: "boolean", describe: "refresh every second" } },
  examples: [
    ["$0 net", "kvadm doctor interprets these metrics"],
    ["$0 net -o json", "for scripts"],
  ],
  commands: [decodeCommand],
  run: (run) => (run.args.flag("watch") ? timeLimited(net, true) : net)(run),
};

function net(run: Run): Promise<Result | ExitCode> {
  return withClient(run, async (client) => {
    const timeoutMs = timeoutOf(run);
    const isTable = formatOf(run, "table") === "table";
    if (run.args.flag("watch") && isTable && canShowLive(run.terminal))
      return showLive(run.terminal, livePaths(client, timeoutMs), run.timeUp);
    const members = await pollMembers(client, timeoutMs);
    const json = { nodes: members.map(jsonNode) };
    return { kind: "net", json, text: netText(members), value: jsonLine("net", json) };
  });
}

function livePaths(client: Client, timeoutMs: number): LiveSubject {
  let members: readonly PolledMember[] = [];
  return {
    look: async () => {
      members = await pollMembers(client, timeoutMs);
    },
    text: () => netText(members),
    periodMs: WATCH_MS,
    keys: "",
    onKey: () => undefined,
  };
}

/** Prints one row per direction, then one line per node with dropped datagrams. */
export function netText(members: readonly PolledMember[]): string {
  const rows = members.flatMap((member) => {
    const { name, status } = member;
    if (status === undefined) return [[name, "-", absenceOf(member)]];
    return status.peers.map((peer) => [name, peer.name, ...pathCells(peer)]);
  });
  const lines = members.flatMap(({ name, status }) => {
    const drops = status === undefined ? [] : [...dropsOf(status)];
    if (drops.length === 0) return [];
    return [`${name} dropped: ${drops.map(([reason, count]) => `${reason} ${count}`).join(", ")}\n`];
  });
  return formatTable(HEADER, rows) + lines.join("");
}

function pathCells({ up, rttMs, loss, path }: PeerStatus): readonly string[] {
  if (!up) return ["no link"];
  const measured = [rttMs > 0 ? `${rttMs.toFixed(1)}ms` : "-", `${(loss * 100).toFixed(1)}%`];
  if (path === undefined) return measured;
  const { acked, lost, windowBytes, queuedBytes, datagramBytes, keysAgeMs } = path;
  const sizes = [windowBytes, queuedBytes].map(formatBytes);
  const keys = keysAgeMs === undefined ? "-" : showDuration(Math.round(keysAgeMs));
  return [...measured, `${acked + lost}`, `${lost}`, ...sizes, `${datagramBytes}`, keys];
}

/** Dropped datagrams by reason. `full_buffer` counts those that the kernel dropped. */
function dropsOf({ counters, measures }: NodeStatus): ReadonlyMap<string, number> {
  const drops = new Map<string, number>();
  for (const [name, count] of counters) {
    if (name.startsWith(DROPPED)) drops.set(name.slice(DROPPED.length), count);
  }
  const full = metricOf(measures, "receive_drops");
  return full ? drops.set("full_buffer", full) : drops;
}

function jsonNode({ name, endpoint, status }: PolledMember): Json {
  if (status === undefined) return { node: name, endpoint, answered: false };
  const paths = status.peers.map(({ name: to, up, rttMs, loss, path }) => {
    return { to, up, rtt_ms: rttMs, loss, ...(path && jsonPath(path)) };
  });
  return { node: name, endpoint, answered: true, paths, dropped: Object.fromEntries(dropsOf(status)) };
}

async function decode(run: Run): Promise<ExitCode> {
  const capture = await read(run.args.text("file"), (bytes) => [...datagramsOf(bytes)]);
  const keys = run.args.optionalText("keys");
  const secrets =
    keys === undefined ? new Map() : await read(keys, (bytes) => parseKeyLog(textIn(bytes, "the key log")));
  const crypto = new SystemCrypto();
  const reader = new PacketReader(secrets, crypto);
  // Coalesced packets appear as a single datagram in a capture on either host.
  const packets = capture.flatMap((datagram) =>
    packetsIn(datagram.bytes, crypto).map((bytes) => ({ ...datagram, bytes })),
  );

  for (const { wallMs, from, to, bytes } of packets) {
    const text = reader.read(bytes, wallMs);
    if (text === undefined) continue;
    printResult(run, {
      kind: "packet",
      json: { wall_ms: wallMs, from, to, bytes: bytes.length, text },
      text: `${new Date(wallMs).toISOString()}  ${from} > ${to}  ${bytes.length}B  ${text}\n`,
    });
  }
  return EXIT_CODES.done;
}

async function read<T>(path: string, parse: (bytes: Uint8Array) => T): Promise<T> {
  const bytes = await readBytes(path, { name: "a packet capture or a key log", bytesMax: 256 * 1024 * 1024 });
  try {
    return parse(bytes);
  } catch (error) {
    throw usageError(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

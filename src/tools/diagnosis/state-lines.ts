import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import { shownPrincipals } from "../../core/kv/state.ts";
import { formatStateHash } from "../../core/kv/state-hash.ts";
import type { PageCensus } from "../../node/storage/disk.ts";
import { oldestReaderOf } from "../../node/storage/format/schema.ts";
import type { OfflineSnapshot, OfflineState } from "../../node/storage/offline/offline-state.ts";
import type { StateMark } from "../../node/storage/snapshot.ts";
import { formatBytes } from "../monitor/status-table.ts";

/** A label and value in `kvadm inspect` output. */
export type TitledLine = readonly [title: string, text: string];

/** Describes a state directory as JSON. */
export function stateFields(state: OfflineState): Readonly<Record<string, unknown>> {
  const { directory } = state;
  if (state.kind === "unusable") return { directory, unusable: state.reason };
  const { mark, bytes } = state;
  const { machine, counts, membership } = mark;
  const members = membership.members.map(({ id, name, role, address }) => {
    return { id: Number(id), name, role, endpoint: formatEndpoint(address) };
  });
  return {
    directory,
    ...markFields(mark),
    compacted: machine.compacted,
    leases: machine.leaseCount,
    keys_that_end: machine.expiryCount,
    principals: shownPrincipals(machine),
    leader_lease_ms: machine.leaderLeaseMs,
    event_rows: counts.eventRows,
    tombstones: counts.tombstones,
    membership: { epoch: membership.epoch, members },
    bytes,
    pages: pageFields(state.pages),
  };
}

/** Describes a state directory as text. */
export function stateLines(state: OfflineState): readonly TitledLine[] {
  const { directory } = state;
  if (state.kind === "unusable") return [["state", `${directory}  unusable: ${state.reason}`]];
  const { machine, counts, membership, ...mark } = state.mark;
  const { leaderLeaseMs } = machine;
  const members = membership.members.map(({ name, role }) => `${name} ${role}`).join(", ");
  const holds =
    `${machine.keyCount} keys (${machine.expiryCount} of them expire), ${machine.leaseCount} leases, ` +
    `${shownPrincipals(machine)} principals`;
  return [
    [
      "state",
      `${directory}  slots below ${mark.watermark} applied, digest ${mark.digest}, hash ${formatStateHash(mark.stateHash)}`,
    ],
    [
      "",
      `revision ${machine.revision}, changes after ${machine.compacted} kept, cluster time ${timeText(state.mark)}`,
    ],
    ["", `${holds}; ${counts.eventRows} rows of changes, ${counts.tombstones} tombstones`],
    ["", `membership ${membership.epoch}: ${members}`],
    [
      "",
      `leader leases ${leaderLeaseMs === 0 ? "off" : `${leaderLeaseMs} ms`}; ${formatBytes(state.bytes)} in use`,
    ],
    ["", pagesText(state.pages)],
  ];
}

export function pageFields(pages: PageCensus): Readonly<Record<string, unknown>> {
  return pages.kind === "sound"
    ? { used: pages.used, free: pages.free, leaked: pages.leaked }
    : { damage: `the file ${pages.why}` };
}

export function pagesText(pages: PageCensus): string {
  if (pages.kind === "damaged")
    return `its file ${pages.why}; the next start repairs that if all rows are intact`;
  const leaked = pages.leaked === 0 ? "" : `, and ${pages.leaked} have leaked, which only wastes space`;
  return `${pages.used} pages are in use, ${pages.free} are free${leaked}`;
}

/** Describes a snapshot's manifest as JSON. */
export function snapshotFields({
  directory,
  manifest,
  chunks,
}: OfflineSnapshot): Readonly<Record<string, unknown>> {
  const whole = chunks === manifest.chunks;
  return { directory, ...markFields(manifest), bytes: manifest.bytes, chunks: manifest.chunks, whole };
}

/** Describes a snapshot's manifest as text. */
export function snapshotLine({ directory, manifest, chunks }: OfflineSnapshot): TitledLine {
  const { watermark, machine, bytes } = manifest;
  const part = chunks === manifest.chunks ? "" : `, ${chunks} of ${manifest.chunks} chunks received`;
  const text = `slots below ${watermark}, revision ${machine.revision}, ${machine.keyCount} keys, ${formatBytes(bytes)}`;
  return ["snapshot", `${directory}  ${text}${part}`];
}

function markFields({ watermark, digest, stateHash, machine }: StateMark): Readonly<Record<string, unknown>> {
  return {
    applied: Number(watermark),
    digest,
    state_hash: formatStateHash(stateHash),
    revision: machine.revision,
    keys: machine.keyCount,
    cluster_time: new Date(machine.timeMs).toISOString(),
  };
}

function timeText({ machine }: StateMark): string {
  return machine.timeMs === 0 ? "not begun" : new Date(machine.timeMs).toISOString();
}

/** The format of a data directory or snapshot. */
export function formatLine(format: number): TitledLine {
  return ["format", `${format}, which kvd ${oldestReaderOf(format)} and later can read`];
}

export function formatFields(format: number): { readonly format: number; readonly oldest_release: string } {
  return { format, oldest_release: oldestReaderOf(format) };
}

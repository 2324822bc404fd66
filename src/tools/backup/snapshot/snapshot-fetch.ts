import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ROOT_GROUP, type Slot, slot } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import type { Address, Timers } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { PulledSnapshot } from "../../../core/calls/snapshot-pull.ts";
import { decodeManifest } from "../../../node/storage/format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { AskedGroup } from "../../monitor/group-poll.ts";
import { leaderOf, type PolledMember } from "../../monitor/poll.ts";

/** The default timeout of each request. A chunk may come from a busy disk. */
export const CHUNK_TIMEOUT_MS = 30_000;
/** Maximum lag for a follower to be considered up to date. */
const LAG_SLOTS_MAX = 1000;

/** A running cluster and the options for querying it. */
export interface Source {
  readonly client: Client;
  readonly timeoutMs: number;
  /** The timeout for each chunk of a snapshot, if the user has set one. */
  readonly chunkTimeoutMs?: number | undefined;
  /** The member to fetch the root group's snapshot from. Defaults to a follower. */
  readonly sender?: Address | undefined;
}

export interface Fetching extends Source {
  readonly job: Job;
  /** Maximum staleness for reusing an existing snapshot. 0 requires all changes. */
  readonly maxAgeMs: number;
  /** Fails without a quorum, instead of falling back to one node's state. */
  readonly needsQuorum?: boolean;
  /** Defaults to the system timers. */
  readonly timers?: Timers;
}

/** A snapshot stored on a node. */
export interface RemoteSnapshot extends Omit<PulledSnapshot, "manifest"> {
  readonly manifest: SnapshotManifest;
}

/** Requests a snapshot from a group member. Unless the caller has named one, a member that fails is replaced by the next. */
export async function fetchSnapshot(group: AskedGroup, fetching: Fetching): Promise<RemoteSnapshot> {
  const { job, maxAgeMs, sender, chunkTimeoutMs = CHUNK_TIMEOUT_MS } = fetching;
  const [best, ...spares] = group.id === ROOT_GROUP && sender !== undefined ? [sender] : sendersOf(group);
  const least = await watermarkOf(fetching, group, best);
  const options = { least, maxAgeMs, timeoutMs: chunkTimeoutMs, signal: job.signal };
  for (let address = best; ;) {
    const endpoint = formatEndpoint(address);
    job.onProgress(undefined, `a snapshot is being created by ${endpoint}`);
    try {
      const snapshot = await group.operator.snapshot(address, options);
      return { ...snapshot, manifest: manifestOf(snapshot.manifest) };
    } catch (error) {
      const next = spares.shift();
      if (next === undefined || !(error instanceof KvdError && error.failure.retryable)) throw error;
      job.onNote(`asking another member, because ${endpoint} provided no snapshot: ${error.message}`);
      address = next;
    }
  }
}

/** A slot above all acknowledged changes. Without a quorum, warns and uses the node's applied slot. */
async function watermarkOf(
  { job, timeoutMs, needsQuorum }: Fetching,
  { id, operator, members }: AskedGroup,
  address: Address,
): Promise<Slot> {
  const limits = { timeoutMs };
  const reader = leaderOf(members)?.address ?? address;
  try {
    return await (id === ROOT_GROUP ? operator.watermark(limits) : operator.watermarkAt(reader, limits));
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    if (needsQuorum) throw hinted("noQuorum", error);
    const whose = id === ROOT_GROUP ? "" : ` of group ${id}`;
    job.onNote(`no quorum${whose} is reachable: saving one node's state, which may not be the latest`);
    return members.find(({ endpoint }) => endpoint === formatEndpoint(address))?.status?.applied ?? slot(0);
  }
}

/** The up-to-date followers, and then the other members, most advanced first. */
function sendersOf({ id, members }: AskedGroup): readonly [Address, ...Address[]] {
  const appliedOf = ({ status }: PolledMember): number => status?.applied ?? 0;
  const answering = members.filter(({ status }) => status !== undefined);
  const ranked = answering.toSorted((left, right) => appliedOf(right) - appliedOf(left));
  const [first] = ranked;
  if (first === undefined) {
    const message =
      id === ROOT_GROUP
        ? "no member answers"
        : `no member of group ${id} is reachable, and a snapshot needs its keys: see kvadm status`;
    throw new ProgramError(message, { reason: "notApplied", code: "no_answer" });
  }
  const leader = leaderOf(members);
  const least = appliedOf(first) - LAG_SLOTS_MAX;
  // A snapshot would slow the leader down. Without a leader, a member that lags cannot catch up.
  const followers = answering.filter((member) => leader && member !== leader && appliedOf(member) >= least);
  const [best = first, ...others] = new Set([...followers, ...ranked]);
  return [best.address, ...others.map(({ address }) => address)];
}

function manifestOf(encoded: Uint8Array): SnapshotManifest {
  try {
    return decodeManifest(new SystemCrypto(), encoded);
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    const message = `this kvadm cannot read the node's snapshot (${error.message}): use the node's version`;
    throw new ProgramError(message, { reason: "unsafe", code: "other_format", cause: error });
  }
}

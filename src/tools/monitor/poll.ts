import type { Client } from "../../client/client.ts";
import { EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { hinted, ProgramError, usageError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import { reportFromStatus } from "../../core/health/report.ts";
import { judgeHealth } from "../../core/health/verdict.ts";
import { silenceText } from "../../core/transport/echo.ts";
import { type Alarm, ownAlarmsOf } from "../../core/wire/alarm.ts";
import { copyTo, type SentCopy } from "../../core/wire/disk-metrics.ts";
import type { ClusterFacts, HealthReport } from "../../core/wire/health-messages.ts";
import type { NodeStatus, PeerStatus } from "../../core/wire/status-messages.ts";
import { pause } from "../../system/io/system-timers.ts";

/** A member and its status, which is undefined if the request timed out. */
export interface PolledMember {
  readonly name: string;
  /** Where this host reaches it, which may be a forwarded port. */
  readonly address: Address;
  readonly endpoint: string;
  readonly status: NodeStatus | undefined;
  /** Why it did not respond, if known. Printed after its address. */
  readonly cause?: string | undefined;
  /** Another member that has just reached it, although this host could not. */
  readonly reachedBy?: string | undefined;
  /** The result of a health check, which another member may have relayed. */
  readonly report?: HealthReport;
  /** The snapshot that it is fetching, as the sender reports it. */
  readonly copy?: PolledCopy;
  /** Its wall clock relative to this host's, if it reported one. */
  readonly clock?: ClockReading;
}

export interface PolledCopy extends SentCopy {
  readonly from: string;
}

/** A clock is ahead by `offsetMs` (behind if negative), with an error of at most `boundMs`. */
export interface ClockReading {
  readonly offsetMs: number;
  readonly boundMs: number;
}

/** Live members respond immediately, so do not spend the command's entire timeout on a dead one. */
export const NODE_TIMEOUT_MS = 1_000;
/** Long enough for packets to return over a slow path, and for losses to be detected. */
export const MEASURING_MS = 600;
/** A leader does not serve while it takes over, or after a stall until it hears its followers. Neither lasts this long. */
export const SETTLING_MS = 500;
/** Both clocks are read in whole milliseconds. */
const CLOCK_STEP_MS = 1;

/** Maps a client's member list to the newer one found by a poll. */
const LATER_LISTS = new WeakMap<Client["members"], Client["members"]>();

/** Polls every member's status for display, sorted by name. Rejects if no node responds. */
export async function pollMembers(client: Client, timeoutMs: number): Promise<readonly PolledMember[]> {
  await client.ping(undefined, { timeoutMs });
  return pollOnce(client, Math.min(timeoutMs, NODE_TIMEOUT_MS));
}

/**
 * Like `pollMembers`, for a command that acts. It waits up to the whole timeout for members that may only be busy, unless
 * the answers so far are enough for the command.
 */
export async function awaitMembers(
  client: Client,
  timeoutMs: number,
  isEnough: (members: readonly PolledMember[]) => boolean = () => false,
): Promise<readonly PolledMember[]> {
  const endMs = performance.now() + timeoutMs;
  let members = await pollMembers(client, timeoutMs);
  for (let waitMs = 2 * NODE_TIMEOUT_MS; members.some(mayBeBusy) && !isEnough(members); waitMs *= 2) {
    const leftMs = endMs - performance.now();
    // A very short poll would miss responses that the previous one received.
    if (leftMs < NODE_TIMEOUT_MS || waitMs > 2 * timeoutMs) break;
    members = await pollOnce(client, Math.min(waitMs, leftMs));
  }
  return members;
}

/** Waiting is pointless if a member's port is closed or unreachable, or while it is fetching its first snapshot. */
export function mayBeBusy({ status, cause, copy }: PolledMember): boolean {
  return status === undefined && copy === undefined && (cause === undefined || cause === silenceText("busy"));
}

export function hasLeader(members: readonly PolledMember[]): boolean {
  return leaderOf(members) !== undefined;
}

async function pollOnce(client: Client, nodeTimeoutMs: number): Promise<readonly PolledMember[]> {
  const members = await withNewMembers(client, await askMembers(client, nodeTimeoutMs), nodeTimeoutMs);
  const isSettling =
    leaderOf(members) === undefined && members.some(({ status }) => status?.role === "leader");
  if (!isSettling) return askWitnesses(client, members);
  await pause(SETTLING_MS);
  return askWitnesses(client, await pollAgain(client, members, nodeTimeoutMs));
}

/**
 * Like `pollMembers`, for a client that already knows the members. Never rejects. A member that is silent at its own
 * address may answer at one of the client's endpoints, such as a published port.
 */
export async function askMembers(client: Client, nodeTimeoutMs: number): Promise<readonly PolledMember[]> {
  const members = LATER_LISTS.get(client.members) ?? client.members;
  const { contacts } = client;
  const own = members.map(formatEndpoint);
  const elsewhere = contacts
    .filter(({ endpoint, isGiven }) => isGiven && !own.includes(endpoint))
    .map(({ address }) => askMember(client, "", address, nodeTimeoutMs));
  const all = await Promise.all(
    members.map(async ({ name, host, port }): Promise<PolledMember> => {
      const direct = await askMember(client, name, { host, port }, nodeTimeoutMs);
      if (direct.status?.name === name) return direct;
      const forwarded = (await Promise.all(elsewhere)).find(({ status }) => status?.name === name);
      if (forwarded !== undefined) return { ...forwarded, name };
      const { address, endpoint, status } = direct;
      const obstacle = client.contacts.find((contact) => contact.endpoint === endpoint)?.obstacle;
      const cause = status === undefined ? obstacle?.text : `leads to ${status.name} from here`;
      return { name, address, endpoint, status: undefined, cause };
    }),
  );
  const others = all.every(({ status }) => status !== undefined) ? [] : await Promise.all(elsewhere);
  return withCopies(currentMembers(all, others)).toSorted((left, right) =>
    compareNames(left.name, right.name),
  );
}

/** A client learns the members when it connects. If one has been added since, this asks for the current list and polls again. */
async function withNewMembers(
  client: Client,
  polled: readonly PolledMember[],
  timeoutMs: number,
): Promise<readonly PolledMember[]> {
  const peers = bestInformed(polled)?.peers ?? [];
  if (peers.every((peer) => polled.some(({ name }) => name === peer.name))) return polled;
  const view = await client.operator.members({ timeoutMs }).catch(() => undefined);
  const members = view?.membership.members.map(
    ({ name, address }) => client.members.find((known) => known.name === name) ?? { name, ...address },
  );
  if (members === undefined) return polled;
  LATER_LISTS.set(client.members, members);
  return askMembers(client, timeoutMs);
}

function withCopies(members: readonly PolledMember[]): readonly PolledMember[] {
  return members.map(({ copy: _earlier, ...member }) => {
    const copies = members.flatMap(({ name: from, status }) => {
      const copy = status && copyTo(status, member.name);
      return copy === undefined ? [] : [{ ...copy, from }];
    });
    // A sender keeps reporting a snapshot transfer for a few seconds after it ends.
    const copy = copies.find(
      ({ sentBytes, totalBytes }) => sentBytes < totalBytes || member.status === undefined,
    );
    return copy === undefined ? member : { ...member, copy };
  });
}

/**
 * The client's member list may come from a lagging node that has missed changes. Use the membership reported by the most
 * up-to-date node, even if the list lacks it.
 */
function currentMembers(
  listed: readonly PolledMember[],
  others: readonly PolledMember[],
): readonly PolledMember[] {
  const clusterId = bestInformed(listed)?.clusterId ?? EMPTY_BYTES;
  const unlisted = others.flatMap(({ status, ...one }) => {
    const isNew = status !== undefined && !listed.some(({ name }) => name === status.name);
    return isNew && equalBytes(status.clusterId, clusterId) ? [{ ...one, name: status.name, status }] : [];
  });
  const all = [...listed, ...unlisted];
  const best = bestInformed(all);
  if (best === undefined || unlisted.length === 0) return listed;
  return all.filter(({ name }) => name === best.name || best.peers.some((peer) => peer.name === name));
}

/**
 * Finds out which silent members only this host cannot reach. A link outlives its peer by seconds, so another member's link
 * counts only if packets on it are acknowledged now.
 */
async function askWitnesses(
  client: Client,
  members: readonly PolledMember[],
): Promise<readonly PolledMember[]> {
  const silent = members.filter(({ status }) => status === undefined);
  const witnesses = members.filter((one) => silent.some(({ name }) => linkOf(one, name) !== undefined));
  if (witnesses.length === 0) return members;
  const limits = { timeoutMs: MEASURING_MS };
  const measured = await Promise.allSettled(
    witnesses.map(({ address }) => client.operator.measurePaths(address, limits)),
  );
  // Only an admin or a backup may have paths measured. For other users, rely on whether the links are up.
  const isForbidden = measured.some(
    (one) =>
      one.status === "rejected" && one.reason instanceof KvdError && one.reason.failure.code === "forbidden",
  );
  await pause(MEASURING_MS);
  const later = await pollAgain(client, witnesses);
  return members.map((member) => {
    if (member.status !== undefined) return member;
    const witness = later.find((one, index) => {
      const [before, now] = [witnesses[index], one].map((seen) => linkOf(seen, member.name)?.path?.acked);
      return now !== undefined && (isForbidden || now !== before);
    });
    return witness === undefined ? member : { ...member, reachedBy: witness.name };
  });
}

/** The member's link to another, if it is up. */
export function linkOf(member: PolledMember | undefined, to: string): PeerStatus | undefined {
  return member?.status?.peers.find(({ name, up }) => up && name === to);
}

/** Whether the member is reachable from this host or another member. */
export function isRunning({ status, reachedBy, report }: PolledMember): boolean {
  return (status ?? reachedBy ?? report) !== undefined;
}

/** The table placeholder for a member without a status. */
export function absenceOf({ reachedBy, copy }: Pick<PolledMember, "reachedBy" | "copy">): string {
  if (copy !== undefined) return "copying";
  return reachedBy === undefined ? "no answer" : "no path";
}

/** n2 before n10. */
export function compareNames(left: string, right: string): number {
  return left.localeCompare(right, "en", { numeric: true });
}

/** Repeats a poll, asking only the members that answered before. */
export function pollAgain(
  client: Pick<Client, "status">,
  before: readonly PolledMember[],
  timeoutMs = NODE_TIMEOUT_MS,
): Promise<readonly PolledMember[]> {
  return Promise.all(
    before.map((member) =>
      member.status === undefined ? member : askMember(client, member.name, member.address, timeoutMs),
    ),
  ).then(withCopies);
}

export async function askMember(
  client: Pick<Client, "status">,
  name: string,
  address: Address,
  timeoutMs: number,
): Promise<PolledMember> {
  const sentMs = performance.now();
  const status = await client.status(address, { timeoutMs }).catch(() => undefined);
  const clock = clockReading(status, performance.now() - sentMs, Date.now());
  const said = { name, address, endpoint: formatEndpoint(address), status };
  return clock === undefined ? said : { ...said, clock };
}

/** The node read its clock at some point within the round trip. */
function clockReading(
  status: NodeStatus | undefined,
  roundTripMs: number,
  hereMs: number,
): ClockReading | undefined {
  if (status?.measures === undefined) return undefined;
  const boundMs = roundTripMs / 2;
  return { offsetMs: status.measures.wallMs - (hereMs - boundMs), boundMs: boundMs + CLOCK_STEP_MS };
}

/** Throws a usage error if there is no such member. */
export function memberNamed<Member extends Pick<PolledMember, "name">>(
  members: readonly Member[],
  name: string,
): Member {
  const found = members.find((member) => member.name === name);
  if (found !== undefined) return found;
  throw usageError(
    `no member is named '${name}'; the members are ${members.map((one) => one.name).join(", ")}`,
  );
}

/** The alarms of all members. For an unresponsive member, uses those that it last reported to another member. */
export function alarmsOf(members: readonly PolledMember[]): readonly Alarm[] {
  const heard = members.map(({ status }) => status?.clusterAlarms ?? []);
  return members.flatMap(({ name, status }) => {
    if (status !== undefined) return ownAlarmsOf(status).map((alarm) => ({ ...alarm, member: name }));
    return (
      heard.map((all) => all.filter(({ member }) => member === name)).find(({ length }) => length > 0) ?? []
    );
  });
}

/** The serving leader. If two members claim to lead, the higher ballot wins. */
export function leaderOf(members: readonly PolledMember[]): PolledMember | undefined {
  const leaders = members.filter(({ status }) => status?.role === "leader" && status.serving);
  return leaders.toSorted((left, right) => roundOf(right) - roundOf(left))[0];
}

/** The leader's name. If this host cannot reach the leader, its followers supply the name. */
export function leaderNameOf(members: readonly PolledMember[]): string | undefined {
  const isFollowed = (name: string): boolean => members.some(({ status }) => status?.leader?.name === name);
  return (
    leaderOf(members) ?? members.find(({ name, reachedBy }) => reachedBy !== undefined && isFollowed(name))
  )?.name;
}

/** Says why no leader has answered, in the error that `errorOf` makes. */
export function noLeaderError(
  members: readonly PolledMember[],
  errorOf = (why: string): Error => new ProgramError(why, { reason: "negative", code: "no_leader" }),
): Error {
  const outage = outageOf(members);
  if (outage !== undefined) return errorOf(`${outage}; run kvadm doctor`);
  return hinted(
    "endpoints",
    errorOf(`${leaderNameOf(members)} is the leader, but this host cannot reach it`),
  );
}

/** The voters according to the most advanced member, or all members if none answered. */
export function votersOf(members: readonly PolledMember[]): readonly PolledMember[] {
  const best = bestInformed(members);
  return best === undefined ? members : members.filter(({ name }) => best.voters.includes(name));
}

/** The status of the member that has learned the most slots, if any answered. */
export function bestInformed(members: readonly PolledMember[]): NodeStatus | undefined {
  const answers = members.flatMap(({ status }) => (status === undefined ? [] : [status]));
  return answers.toSorted((left, right) => right.chosen - left.chosen)[0];
}

/** Whether a majority of the voters is running. */
export function hasMajority(members: readonly PolledMember[]): boolean {
  const voters = votersOf(members);
  return 2 * voters.filter(isRunning).length > voters.length;
}

/** The root group's facts. Without a health check, a link between running members is assumed to work unless it is down. */
export function factsOf(members: readonly PolledMember[]): ClusterFacts {
  const namesOf = (some: readonly PolledMember[]): readonly string[] => some.map(({ name }) => name);
  const running = namesOf(members.filter(isRunning));
  const reports = members.flatMap(({ name, status, report }) => {
    const reaches = running.filter((to) => status?.peers.find((peer) => peer.name === to)?.up !== false);
    if (report !== undefined) return report;
    return (status && reportFromStatus({ ...status, name }, reaches)) ?? [];
  });
  return {
    members: namesOf(members),
    groups: [{ id: ROOT_GROUP, voters: namesOf(votersOf(members)) }],
    reports,
  };
}

/** The reason the cluster is unavailable, or undefined if it is serving. */
export function outageOf(members: readonly PolledMember[]): string | undefined {
  return judgeHealth(factsOf(members)).readOutage?.text;
}

function roundOf(member: PolledMember): number {
  return Number.parseFloat(member.status?.ballot ?? "0");
}

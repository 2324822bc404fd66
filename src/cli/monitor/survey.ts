import type { Address } from "../../base/seams.ts";
import type { Client } from "../../client/client.ts";
import { formatEndpoint } from "../../client/endpoint-text.ts";
import type { NodeStatus } from "../../wire/status-messages.ts";
import { usageError } from "../program/program-error.ts";

/** A member and its status, which is undefined if it did not answer in time. */
export interface Surveyed {
  readonly name: string;
  readonly address: Address;
  readonly endpoint: string;
  readonly status: NodeStatus | undefined;
  /** Its wall clock relative to this host's, if it reported one. */
  readonly clock?: ClockReading;
}

/** A clock is ahead by `offsetMs` (behind if negative), with an error of at most `boundMs`. */
export interface ClockReading {
  readonly offsetMs: number;
  readonly boundMs: number;
}

/** A live member answers at once, so a dead one is not given the command's whole timeout. */
export const NODE_TIMEOUT_MS = 1_000;
/** Both clocks are read in whole milliseconds. */
const CLOCK_STEP_MS = 1;

/** Asks every member for its status. Ascending by name; rejects when no node answers at all. */
export async function surveyMembers(client: Client, timeoutMs: number): Promise<readonly Surveyed[]> {
  await client.ping(undefined, { timeoutMs });
  return askMembers(client, Math.min(timeoutMs, NODE_TIMEOUT_MS));
}

/** Like `surveyMembers`, for a client that already knows the members. Never rejects. */
export async function askMembers(client: Client, nodeTimeoutMs: number): Promise<readonly Surveyed[]> {
  const surveyed = client.members.map(({ name, host, port }) =>
    ask(client, name, { host, port }, nodeTimeoutMs),
  );
  const all = await Promise.all(surveyed);
  return all.toSorted((left, right) => compareNames(left.name, right.name));
}

/** n2 before n10. */
export function compareNames(left: string, right: string): number {
  return left.localeCompare(right, "en", { numeric: true });
}

/** Repeats a survey, asking only the members that answered before. */
export function surveyAgain(
  client: Pick<Client, "status">,
  before: readonly Surveyed[],
): Promise<readonly Surveyed[]> {
  return Promise.all(
    before.map((member) =>
      member.status === undefined ? member : ask(client, member.name, member.address, NODE_TIMEOUT_MS),
    ),
  );
}

async function ask(
  client: Pick<Client, "status">,
  name: string,
  address: Address,
  timeoutMs: number,
): Promise<Surveyed> {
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
export function memberNamed<Member extends Pick<Surveyed, "name">>(
  members: readonly Member[],
  name: string,
): Member {
  const found = members.find((member) => member.name === name);
  if (found !== undefined) return found;
  throw usageError(
    `no member is called '${name}'; the members are ${members.map((one) => one.name).join(", ")}`,
  );
}

/** The serving leader. If two members claim to lead, the higher ballot wins. */
export function leaderOf(members: readonly Surveyed[]): Surveyed | undefined {
  const leaders = members.filter(({ status }) => status?.role === "leader" && status.serving);
  return leaders.toSorted((left, right) => roundOf(right) - roundOf(left))[0];
}

/** The voters according to the most advanced member, or all members if none answered. */
export function votersOf(members: readonly Surveyed[]): readonly Surveyed[] {
  const best = bestInformed(members);
  return best === undefined ? members : members.filter(({ name }) => best.voters.includes(name));
}

/** The status of the member that has learned the most slots, if any answered. */
export function bestInformed(members: readonly Surveyed[]): NodeStatus | undefined {
  const answers = members.flatMap(({ status }) => (status === undefined ? [] : [status]));
  return answers.toSorted((left, right) => right.chosen - left.chosen)[0];
}

/** Whether a majority of the voters answered. */
export function hasMajority(members: readonly Surveyed[]): boolean {
  const voters = votersOf(members);
  return 2 * voters.filter(({ status }) => status !== undefined).length > voters.length;
}

/** The reason the cluster is unavailable, or undefined if it is serving. */
export function outageOf(members: readonly Surveyed[]): string | undefined {
  const voters = votersOf(members);
  const answered = voters.filter(({ status }) => status !== undefined).length;
  const answering = `${answered} of ${voters.length} voters answer`;
  const isNew = members.every(({ status }) => status?.measures?.figures.get("founded") !== 1);
  if (isNew && members.some(({ status }) => status?.measures?.figures.get("founded") === 0)) {
    return `the cluster is not founded yet: ${answering}, and all must meet once before it serves`;
  }
  const majority = Math.floor(voters.length / 2) + 1;
  if (!hasMajority(members)) return `no majority: ${answering}, and ${majority} are needed`;
  if (leaderOf(members) !== undefined) return undefined;
  return `no leader: ${answering}; a majority elects a leader within a second`;
}

function roundOf(member: Surveyed): number {
  return Number.parseFloat(member.status?.ballot ?? "0");
}

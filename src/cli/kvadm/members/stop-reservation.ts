/**
 * Lets independent jobs take turns to stop nodes. A reservation is one key, whose lease is the deadline. It records which
 * process of each node was running, so no job has to release it: the next caller sees that these nodes have restarted and are
 * ready, and overwrites it.
 *
 * A caller reads the key before it checks the cluster, and writes it only if it is unchanged. So only one of two callers wins,
 * and the winner's check is newer than the previous reservation.
 */

import { randomInt } from "node:crypto";
import type { Client } from "../../../client/client.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { RESERVATION_KEY, RESERVATION_LEASES } from "../../../core/kv/stop-reservation.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { checkStop } from "../../../tools/monitor/health-poll.ts";
import type { PolledMember } from "../../../tools/monitor/poll.ts";
import { whyNotReady } from "../../../tools/monitor/readiness.ts";

/** The key's contents. If it does not exist, `processes` is empty and the numbers are 0. */
export interface Reservation {
  /** By node name. */
  readonly processes: ReadonlyMap<string, string>;
  readonly revision: number;
  readonly leftMs: number;
}

export interface StopRequest {
  readonly nodes: readonly string[];
  /** Undefined if the caller only asks. */
  readonly reserveMs: number | undefined;
  readonly timeoutMs: number;
}

export async function readReservation(client: Client): Promise<Reservation> {
  const { record, timeLeftMs = 0 } = await client.get(RESERVATION_KEY);
  const processes = new Map(new URLSearchParams(record && keyText(record.value)));
  return { processes, revision: record?.modRevision ?? 0, leftMs: timeLeftMs };
}

/** Why the request has to wait for this reservation. A node that is no longer a member holds up nobody. */
export async function conflictWith(
  client: Client,
  { processes, leftMs }: Reservation,
  members: readonly PolledMember[],
  { nodes, reserveMs, timeoutMs }: StopRequest,
): Promise<string | undefined> {
  const whyHeld = async (member: PolledMember): Promise<string | undefined> => {
    const isRequested = nodes.includes(member.name);
    // The holder may check again just before it stops the node.
    if (isRequested && reserveMs === undefined) return undefined;
    if (member.status === undefined) return "is not back yet (starting it needs no reservation)";
    if (processOf(member) === processes.get(member.name)) return "has not restarted yet";
    // A node that came back broken may need another restart.
    if (isRequested) return undefined;
    return (await whyNotReady(client, member, timeoutMs)) && "is not ready";
  };
  for (const member of members.filter(({ name }) => processes.has(name))) {
    const why = await whyHeld(member);
    if (why !== undefined)
      return `${member.name} is reserved for another ${showDuration(leftMs)}, and ${why}; if its job was canceled, run kvcli del ${RESERVATION_KEY}`;
  }
  return undefined;
}

/** Throws a ProgramError if the cluster could not do without this member while another one stops under a reservation. */
export async function refuseRemovalDuringStop(
  client: Client,
  name: string,
  timeoutMs: number,
): Promise<void> {
  const held = await readReservation(client).catch(() => undefined);
  const others = [...(held?.processes.keys() ?? [])].filter((one) => one !== name);
  if (held === undefined || others.length === 0) return;
  const { members, verdict } = await checkStop(client, [name], timeoutMs);
  const conflict = await conflictWith(client, held, members, {
    nodes: [name],
    reserveMs: undefined,
    timeoutMs,
  });
  const risk = conflict && verdict.riskOfRemoving(name, others);
  if (risk)
    throw new ProgramError(`without ${name}, ${risk}: ${conflict}`, { reason: "unsafe", code: "unsafe" });
}

/** Replaces `previous`. Rejects with `condition_failed` if that has changed since it was read. */
export async function reserve(
  client: Client,
  previous: Reservation,
  members: readonly PolledMember[],
  ttlMs: number,
): Promise<void> {
  const value = new URLSearchParams(Object.fromEntries(members.map((one) => [one.name, processOf(one)])));
  const leaseId = RESERVATION_LEASES.first + randomInt(RESERVATION_LEASES.count);
  await client.grantLease({ leaseId, ttlMs });
  try {
    await client.put(RESERVATION_KEY, `${value}`, { leaseId, ifRevision: previous.revision });
  } catch (error) {
    // This also undoes a put whose outcome is unknown. If it fails too, the lease expires.
    await client.revokeLease(leaseId).catch(() => undefined);
    throw error;
  }
}

/** Changes with each start, after a restore, and when a new member takes over the name. */
function processOf({ status }: PolledMember): string {
  return status === undefined
    ? "down"
    : `${status.clusterId.subarray(0, 4).toHex()}.${status.id}.${status.startCount}`;
}

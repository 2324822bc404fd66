import { Readable } from "node:stream";
import { hasCode } from "../../../core/base/errors.ts";
import { LEASES_REPLY_MAX, TTL_MS_MAX } from "../../../core/base/limits.ts";
import { allLeases, withAllKeys } from "../../../core/calls/lease-lists.ts";
import type { Question } from "../../../core/calls/question.ts";
import { leaseOwner, mayRead } from "../../../core/kv/access/rights.ts";
import { etcdLeaseId, leaseIdsOf } from "../../../core/kv/lease-id.ts";
import type { LeaseItem } from "../../../core/wire/reply-messages.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/random-lease-id.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { readable } from "./floor.ts";
import type { EtcdCall, Service } from "./service.ts";

/** etcd's TTL bounds: a shorter TTL is raised to the minimum, and a longer one is rejected. */
const TTL_SECONDS_MIN = 2;
const TTL_SECONDS_MAX = 9e9;
/** A client renews all its leases on one stream, and each renewal is a write. Up to this many are pipelined. */
const REQUESTS_AT_ONCE = 64;

export function leaseService(): Service<"Lease"> {
  // As in etcd, each listener assigns increasing ids, so leases are listed in the order they were granted.
  let lastId = randomLeaseId();
  return {
    LeaseGrant: (request, call) => grant(request, call, () => ++lastId),
    LeaseRevoke: revoke,
    LeaseKeepAlive: (requests, call) =>
      Readable.from(requests).map((request) => renew(request, call), { concurrency: REQUESTS_AT_ONCE }),
    LeaseTimeToLive: timeToLive,
    LeaseLeases: (_, call) => list(call),
  };
}

async function grant(
  request: LeaseGrantRequest,
  call: EtcdCall,
  nextId: () => number,
): Promise<Sparse<LeaseGrantResponse>> {
  if (request.TTL > TTL_SECONDS_MAX) throw etcdError("leaseTtlTooLarge");
  const ttlMs = Math.min(Math.max(request.TTL, TTL_SECONDS_MIN) * 1000, TTL_MS_MAX);
  const ID = request.ID || BigInt(nextId());
  try {
    const { revision } = await call.port.execute({ kind: "lease-grant", ttlMs, ...leaseIdsOf(ID) });
    return { header: call.header(revision), ID, TTL: ttlMs / 1000 };
  } catch (error) {
    if (request.ID === 0n && hasCode(error, "lease_exists")) return grant(request, call, nextId);
    throw error;
  }
}

async function revoke({ ID }: LeaseRevokeRequest, call: EtcdCall): Promise<LeaseRevokeResponse> {
  const { leaseId } = leaseIdsOf(ID);
  if (leaseId === 0) throw etcdError("leaseNotFound");
  const { revision } = await call.port.execute({ kind: "lease-revoke", leaseId });
  return { header: call.header(revision) };
}

/** A TTL of 0 means that the lease does not exist. */
async function renew({ ID }: LeaseKeepAliveRequest, call: EtcdCall): Promise<LeaseKeepAliveResponse> {
  const { leaseId } = leaseIdsOf(ID);
  try {
    if (leaseId !== 0) {
      const { revision, ttlMs } = await call.port.execute({ kind: "lease-keep-alive", leaseId });
      return { header: call.header(revision), ID, TTL: secondsOf(ttlMs) };
    }
  } catch (error) {
    if (!hasCode(error, "lease_not_found")) throw error;
  }
  return { header: call.header((await readable(call)).revision), ID, TTL: 0 };
}

/** A TTL of -1 means that the lease does not exist. */
async function timeToLive(
  { ID, keys }: LeaseTimeToLiveRequest,
  call: EtcdCall,
): Promise<Sparse<LeaseTimeToLiveResponse>> {
  const { lease, revision } = await (keys ? findWithKeys : findLease)(ID, call);
  const header = call.header(revision);
  if (lease === undefined) return { header, ID, TTL: -1 };
  const TTL = Math.floor(lease.timeLeftMs / 1000);
  return { header, ID, TTL, grantedTTL: secondsOf(lease.ttlMs), keys: lease.keys };
}

/** The lease, if the caller may see it. */
export async function findLease(
  id: bigint,
  { port, options }: EtcdCall,
  keys: Pick<Question<"leases">, "keysMax" | "keysAfter"> = { keysMax: 0 },
) {
  const [{ rights }, from] = [options, leaseIdsOf(id).leaseId];
  const { leases, revision } = await port.read({ kind: "leases", from, limit: 1, ...keys });
  const owner = rights && leaseOwner(rights, false);
  const lease = leases.find((one) => one.id === from && (owner === undefined || one.owner === owner));
  return { lease, revision };
}

/**
 * The store omits keys that the caller may not read, whereas etcd rejects the request of such a user. In an unencrypted
 * cluster, the node does not know the caller's permissions.
 */
async function findWithKeys(id: bigint, call: EtcdCall): ReturnType<typeof findLease> {
  let revision = 0;
  const lease = await withAllKeys(async (keysAfter) => {
    const found = await findLease(id, call, { keysMax: LEASES_REPLY_MAX, ...(keysAfter && { keysAfter }) });
    revision = found.revision;
    return found.lease;
  });
  const { rights } = call.options;
  const keys = lease?.keys.filter((key) => !rights || mayRead(rights, key)) ?? [];
  if (rights?.role === "none" && keys.length < (lease?.keyCount ?? 0)) throw etcdError("permissionDenied");
  return { lease: lease && { ...lease, keys }, revision };
}

/** A restricted kvd user gets its own leases. As in etcd, an etcd user gets all, if it may read the keys of every lease. */
async function list(call: EtcdCall): Promise<LeaseLeasesResponse> {
  const { rights } = call.options;
  const owner = rights && leaseOwner(rights, false);
  const isLimited = rights !== undefined && owner === undefined && leaseOwner(rights, true) !== undefined;
  const port = isLimited ? call.port.with({ rights: undefined }) : call.port;
  let revision = 0;
  const all = await allLeases(async (from) => {
    const part = await port.read({ kind: "leases", from, limit: LEASES_REPLY_MAX, keysMax: 0 });
    revision = part.revision;
    return part;
  });
  const visible = all.filter((lease) => owner === undefined || lease.owner === owner);
  const check = async ({ id, keyCount }: LeaseItem): Promise<void> => {
    if (keyCount > 0) await findWithKeys(BigInt(id), call);
  };
  if (isLimited) await Readable.from(all).forEach(check, { concurrency: REQUESTS_AT_ONCE });
  const leases = visible.map(({ id, wideLeaseId }) => ({ ID: etcdLeaseId({ leaseId: id, wideLeaseId }) }));
  return { header: call.header(revision), leases };
}

/** Rounds up, because a lease granted through the native API may be shorter than a second. */
function secondsOf(ttlMs: number): number {
  return Math.ceil(ttlMs / 1000);
}

import { LEASES_REPLY_MAX, RANGE_PAGE_BYTES_MAX } from "../../../core/base/limits.ts";
import { leaseOwner, mayRead } from "../../../core/kv/access/rights.ts";
import type { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import { LeasesWriter } from "../../../core/wire/clients/lease-fields.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { PastAnswer } from "./past-answer.ts";
import { type ReadSource, timeLeft } from "./read-answer.ts";
import type { LeasesRead } from "./waiting-reads.ts";

/** The encoded size of a lease and of a key in a reply, without their texts. */
const [LEASE_BYTES, KEY_BYTES] = [48, 3];
/** The name bytes that take as long to copy as a change takes to scan. */
const BYTES_PER_WORK = 256;

interface Source extends Pick<ReadSource, "time" | "bounds"> {
  readonly machine: Pick<ReadSource["machine"], "expiries" | "timeMs">;
}

/** Leases have no history, so the first step copies their table. The reply has that state, whatever changes meanwhile. */
export function leasesAnswer(request: LeasesRead, source: Source): PastAnswer {
  const work = reading(request, source);
  const run = (budget: WorkBudget): ReplyBody | undefined => {
    for (let next = work.next(); ; next = work.next()) {
      if (next.done === true) return next.value;
      budget.spend(next.value);
      if (budget.isSpent) return undefined;
    }
  };
  return { run, readsPresent: true };
}

/** Yields the work of each lease and key. */
function* reading(request: LeasesRead, { machine, time, bounds }: Source): Generator<number, ReplyBody> {
  const { rights } = request;
  const ownerWanted = rights && leaseOwner(rights, request.limit > 1);
  const [table, appliedMs, clock] = [
    machine.expiries.copyLeases(),
    machine.timeMs,
    { time: { timeMs: time.timeMs } },
  ];
  let [count, keysLeft, bytesLeft] = [0, Math.min(request.keysMax, LEASES_REPLY_MAX), RANGE_PAGE_BYTES_MAX];
  const page = new LeasesWriter();
  // Skipping ended leases is work too.
  for (const { id, lease } of table.leasesFrom(request.from, Number.NEGATIVE_INFINITY)) {
    const { ttlMs, expiresMs, owner, wideLeaseId } = lease;
    const isSkipped = expiresMs <= appliedMs || (ownerWanted !== undefined && owner !== ownerWanted);
    yield isSkipped ? 1 / 8 : 1;
    if (isSkipped) continue;
    if (count === request.limit || bounds.pageLeases.isReachedBy(count++) || bytesLeft < 0)
      return page.finish(true);
    bytesLeft -= LEASE_BYTES + (owner?.length ?? 0) + (wideLeaseId?.length ?? 0);
    const [timeLeftMs, keyCount] = [timeLeft(expiresMs, clock), table.keysHeld(id)];
    page.addLease({
      id,
      ttlMs,
      timeLeftMs,
      keyCount,
      owner: owner ?? null,
      wideLeaseId: wideLeaseId ?? null,
    });
    for (const key of keysLeft === 0 ? [] : table.keysOf(id, request.keysAfter)) {
      yield 1 + key.length / BYTES_PER_WORK;
      // Other principals may have attached keys to the lease that this one may not see.
      if (rights !== undefined && !mayRead(rights, key)) continue;
      page.addKey(key);
      bytesLeft -= KEY_BYTES + key.length;
      if (--keysLeft === 0 || bytesLeft < 0) break;
    }
    page.endLease();
  }
  return page.finish(false);
}

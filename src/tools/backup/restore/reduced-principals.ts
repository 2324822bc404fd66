import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import { covers, type Grant } from "../../../core/kv/access/grants.ts";
import { ownGrants } from "../../../core/kv/access/principal.ts";
import type { Principals } from "../../../core/kv/access/principals.ts";
import { isSameInterval } from "../../../core/kv/key-record.ts";
import { ReplayedState, type Replaying } from "./replayed-state.ts";
import { planRestore, type RestorePlan, restorePointMsOf } from "./restore-plan.ts";

// A record's tags cover only each principal's key, password, role and prefix. Further grants and named roles are in the data
// files alone, so comparing them takes a second replay, up to the end of the backup.

const NO_KEYS = { start: EMPTY_BYTES, end: EMPTY_BYTES };

/**
 * The principals of `state` that lack one of their permissions at the end of the backup. If that end is unreadable, it
 * rejects with a ProgramError, unless the operator accepts old access.
 */
export async function reducedPrincipals(
  state: ReplayedState,
  plan: RestorePlan,
  replaying: Replaying,
  acceptsOldAccess: boolean,
): Promise<readonly string[]> {
  try {
    return await reducedIn(state.principals(), plan, replaying);
  } catch (cause) {
    if (replaying.job.signal.aborted || !(cause instanceof ProgramError)) throw cause;
    const message = `access that was withdrawn later may be valid again, because the end of the backup is unreadable (${cause.message})`;
    if (!acceptsOldAccess)
      throw hinted("oldAccess", new ProgramError(message, { reason: "unsafe", code: "unknown_access" }));
    replaying.job.onNote(message);
    return [];
  }
}

async function reducedIn(before: Principals, plan: RestorePlan, replaying: Replaying): Promise<string[]> {
  const { full, newest } = plan;
  const entries = before.entries();
  if (entries.length > 0 && newest.laterDamage !== undefined) throw newest.laterDamage;
  const ids = entries.flatMap(([id, { grants, roles }]) => (grants || roles ? [id] : []));
  const isLatest = full.folder === newest.folder && restorePointMsOf(plan) >= newest.until_ms;
  if (ids.length === 0 || isLatest) return [];
  const after = await latestPrincipals(plan, replaying);
  return ids.filter((id) => !grantsOf(before, id).every((grant) => allows(grantsOf(after, id), grant)));
}

async function latestPrincipals({ newest }: RestorePlan, replaying: Replaying): Promise<Principals> {
  const job = { ...replaying.job, onNote: () => undefined };
  const plan = await planRestore(replaying.directory, { atMs: undefined, generation: newest.folder }, job);
  await using latest = await ReplayedState.of(plan, { ...replaying, job, interval: NO_KEYS });
  return latest.principals();
}

function grantsOf(principals: Principals, id: string): readonly Grant[] {
  const principal = principals.resolved(id);
  return principal === undefined ? [] : (principal.grants ?? ownGrants(principal));
}

/** etcd permits an empty interval, which nothing covers. */
function allows(grants: readonly Grant[], wanted: Grant): boolean {
  return (
    covers(grants, wanted) ||
    grants.some((one) => one.access === wanted.access && isSameInterval(one, wanted))
  );
}

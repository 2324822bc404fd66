import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { covers, type Grant, isSameInterval } from "../../../core/kv/access/grants.ts";
import { ownGrants } from "../../../core/kv/access/principal.ts";
import type { Principals } from "../../../core/kv/access/principals.ts";
import { ReplayedState, type Replaying } from "./replayed-state.ts";
import { planRestore, type RestorePlan, restorePointMsOf } from "./restore-plan.ts";

// A record's tags cover only each principal's key, password, role and prefix. Further grants and named roles are in the data
// files alone, so comparing them takes a second replay, up to the end of the backup.

const NO_KEYS = { start: EMPTY_BYTES, end: EMPTY_BYTES };

/** The principals of `state` that lack one of their permissions at the end of the backup. */
export async function reducedPrincipals(
  state: ReplayedState,
  plan: RestorePlan,
  replaying: Replaying,
): Promise<readonly string[]> {
  const before = state.principals();
  const ids = before.entries().flatMap(([id, { grants, roles }]) => (grants || roles ? [id] : []));
  const isLatest = plan.full.folder === plan.newest.folder && restorePointMsOf(plan) >= plan.newest.until_ms;
  const after = ids.length === 0 || isLatest ? undefined : await latestPrincipals(plan, replaying);
  if (after === undefined) return [];
  return ids.filter((id) => !grantsOf(before, id).every((grant) => allows(grantsOf(after, id), grant)));
}

/** Undefined if the later files are unreadable, which must not prevent the restore of an earlier state. */
async function latestPrincipals(
  { newest }: RestorePlan,
  replaying: Replaying,
): Promise<Principals | undefined> {
  const job = { ...replaying.job, onNote: () => undefined };
  try {
    const plan = await planRestore(replaying.directory, { atMs: undefined, generation: newest.folder }, job);
    const latest = await ReplayedState.of(plan, { ...replaying, job, interval: NO_KEYS });
    try {
      return latest.principals();
    } finally {
      await latest.close();
    }
  } catch (error) {
    if (job.signal.aborted || !(error instanceof ProgramError)) throw error;
    replaying.job.onNote(
      `permissions that were withdrawn later may be valid again, because the latest state is unreadable: ${error.message}`,
    );
    return undefined;
  }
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

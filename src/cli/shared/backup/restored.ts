import type { KeyInterval } from "../../../kv/key-record.ts";
import type { Run } from "../program/command.ts";
import { type Job, withScratch } from "../program/job.ts";
import { print } from "../program/output.ts";
import { momentOption } from "../syntax/moment-option.ts";
import { BackupDirectory } from "./backup-directory.ts";
import { identitiesOf } from "./encryption.ts";
import { ReplayedState } from "./replayed-state.ts";
import { planRestore, type RestorePlan } from "./restore-plan.ts";

export interface Restoring {
  /** The backup's directory. */
  readonly path: string;
  readonly job: Job;
  /** The state is built beside this file, or else among the temporary files. */
  readonly beside?: string;
  readonly interval?: KeyInterval;
}

/**
 * Builds the state at `--at`, decrypted with `--identity`, and verifies every file that it needs. The caller closes the
 * state. Its temporary files have no names any more, so nothing is left however the process ends.
 */
export async function restoredBackup(
  run: Run,
  { path, beside, ...replaying }: Restoring,
): Promise<{ readonly state: ReplayedState; readonly plan: RestorePlan }> {
  const atMs = momentOption(run.args)?.getTime();
  const identities = await identitiesOf(run);
  const directory = BackupDirectory.existing(path);
  const warn = (message: string): void => print(run, { note: `warning: ${message}\n` });
  const plan = await planRestore(directory, atMs, { signal: replaying.job.signal, warn });
  const state = await withScratch(beside, (scratch) =>
    ReplayedState.of(plan, { ...replaying, directory, identities, scratch }),
  );
  return { state, plan };
}

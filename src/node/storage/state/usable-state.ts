import type { GroupId, Slot } from "../../../core/base/ids.ts";
import { ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import type { RecoveredLog } from "../../../core/paxos/log/log-reader.ts";
import { SlotSet } from "../../../core/paxos/log/slot-set.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { GroupDeps } from "../deps.ts";
import { DataDirectoryError, RESTORE_ADVICE, throwIfRefused } from "../directory/data-directory-error.ts";
import { STREAM_START } from "../format/snapshot-chunks.ts";
import { outlineOf } from "../snapshot.ts";
import type { SnapshotDirectory } from "../snapshots/snapshot-directory.ts";
import { StateBuild } from "../snapshots/state-build.ts";
import { emptyState, isAlone } from "./initial-state.ts";
import { NewStateDirectory } from "./new-state-directory.ts";
import { createStateDirectory, removeOtherStates, StateDirectory } from "./state-directory.ts";

/** A disk that damaged one state may damage the next. This limit ensures that startup terminates. */
const REBUILDS_MAX = 2;

/** A group's on-disk components, used to open or rebuild its state. */
export interface StateSource {
  readonly group: GroupId;
  readonly log: RecoveredLog;
  readonly stateNumber: number;
  /** The number of the state being received, if any. */
  readonly spared: readonly number[];
  readonly genesis: Membership;
  readonly latest: SnapshotDirectory | undefined;
  /** Points the log at another state. Resolves once the change is durable. */
  readonly point: (number: number) => Promise<void>;
}

/**
 * Opens the state that the log points to, or builds an older one onto which the log can be replayed. Undefined when
 * only another member can provide a state. In that case the pointer is left unchanged, so that every startup detects
 * the same condition.
 */
export async function openUsableState(
  deps: GroupDeps,
  source: StateSource,
  rebuildsLeft = REBUILDS_MAX,
): Promise<StateDirectory | undefined> {
  const { dataDirectory: path, log } = deps;
  const { group, log: recovered, stateNumber, spared } = source;
  removeOtherStates(deps, [stateNumber, ...spared]);

  try {
    return await StateDirectory.open(stateNumber, deps, recovered);
  } catch (error) {
    throwIfRefused(path, error);
    const number = Math.max(stateNumber, ...spared) + 1;
    const reason = group === ROOT_GROUP ? reasonOf(error) : `group ${group}: ${reasonOf(error)}`;
    if (rebuildsLeft === 0 || !(await makeState(number, deps, source))) {
      if (isAlone(recovered.membership.membership, log.identity.node)) throw unusableState(path, error);
      deps.onStateLost?.(reason, "fetched");
      return undefined;
    }
    deps.onStateLost?.(reason, "rebuilt");
    await source.point(number);
    return openUsableState(deps, { ...source, stateNumber: number }, rebuildsLeft - 1);
  }
}

/**
 * Creates `state-N`: empty if the log is complete, or else from the last snapshot if the log is contiguous with it.
 * False when neither is possible.
 */
async function makeState(
  number: number,
  deps: GroupDeps,
  { log, genesis, latest }: StateSource,
): Promise<boolean> {
  const damaged = new SlotSet(log.damaged);
  const isWhole = (from: Slot): boolean =>
    log.firstKept <= from && from <= log.learned && (damaged.firstFrom(from) ?? log.learned) >= log.learned;
  if (isWhole(slot(1))) {
    deps.onPath?.("state-from-log");
    await createStateDirectory(deps.dataDirectory, number, deps, emptyState(genesis));
    return true;
  }
  const manifest = latest?.manifest();
  if (latest === undefined || manifest === undefined || !isWhole(manifest.watermark)) return false;
  deps.onPath?.("state-from-snapshot");
  const state = new NewStateDirectory(number, deps);
  const snapshot = {
    outline: outlineOf(manifest),
    manifest,
    readyChunks: manifest.chunks,
    readChunk: (index: number) => latest.chunk(index),
  };
  const isSound = await new Promise<boolean>((resolve) => {
    new StateBuild({ ...deps, snapshot, state, from: STREAM_START, onEnd: resolve });
  });
  if (isSound) await state.files.close();
  else await state.remove();
  return isSound;
}

function unusableState(path: string, cause: unknown): DataDirectoryError {
  const message =
    `the state in ${path} is not usable (${reasonOf(cause)}), it cannot be rebuilt from the log and snapshots ` +
    `here, and no other member can provide it: ${RESTORE_ADVICE}`;
  return new DataDirectoryError("damaged", message, { cause });
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

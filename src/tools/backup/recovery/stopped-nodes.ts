import { realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import { ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { lowestOf } from "../../../core/paxos/log/slot-set.ts";
import { ownMember } from "../../../node/runtime/base/roster.ts";
import { DataDirectoryError } from "../../../node/storage/directory/data-directory-error.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import {
  listDirectory,
  quarantineOf,
  retirementOf,
} from "../../../node/storage/directory/directory-contents.ts";
import { DirectoryLock } from "../../../node/storage/directory/directory-lock.ts";
import { SYSTEM_FILES } from "../../../node/storage/directory/files.ts";
import { groupPath } from "../../../node/storage/group-directory.ts";
import { snapshotBase, stateBase } from "../../../node/storage/offline/offline-base.ts";
import { readLogOffline } from "../../../node/storage/offline/offline-log.ts";
import { readSnapshotsOffline, readStateOffline } from "../../../node/storage/offline/offline-state.ts";
import { emptyState, type InitialState } from "../../../node/storage/state/initial-state.ts";
import { LOG_LOSS, type SalvagedLog, type SalvagedLogs, substituteLogs } from "./lost-log.ts";

/** A state that recovery can start from. */
export interface Base {
  /** `state-1 of n1`. */
  readonly title: string;
  readonly initialState: InitialState;
}

/** One group in a stopped node's data directory, opened for reading and locked so that the node cannot start. */
export interface StoppedNode {
  readonly path: string;
  /** The node's name. */
  readonly name: string;
  readonly log: SalvagedLog;
  readonly bases: readonly Base[];
  /** The directory's defects, one line each. */
  readonly faults: readonly string[];
}

export interface StoppedNodes extends AsyncDisposable {
  /** The root group at each node. */
  readonly survivors: readonly StoppedNode[];
  /** The other groups at each node. */
  readonly replicas: readonly StoppedNode[];
}

/** Opens all directories or none. Rejects with ProgramError. */
export async function openStoppedNodes(paths: readonly string[], crypto: Crypto): Promise<StoppedNodes> {
  await using opened = new AsyncDisposableStack();
  try {
    const survivors: StoppedNode[] = [];
    const replicas: StoppedNode[] = [];
    for (const path of paths.map((one) => resolve(one))) {
      // This explains a missing or unreadable directory better than the lock would.
      listDirectory(path, SYSTEM_FILES);
      const same = survivors.find((other) => realpathSync(other.path) === realpathSync(path));
      if (same !== undefined) throw usageError(`${same.name}'s directory ${path} is specified twice`);
      const log = await openLog(path, crypto, opened);
      const survivor = await survivorOf(path, log, crypto);
      for (const other of survivors) requireOneCluster(other, survivor);
      survivors.push(survivor);
      for (const other of log.others) replicas.push(await survivorOf(path, other, crypto));
    }
    return Object.assign(opened.move(), { survivors, replicas });
  } catch (error) {
    throw problemOf(error);
  }
}

async function openLog(path: string, crypto: Crypto, opened: AsyncDisposableStack): Promise<SalvagedLogs> {
  opened.use(await DirectoryLock.takeUnwritten(path));
  try {
    return opened.use(await readLogOffline(path, crypto, "salvage"));
  } catch (error) {
    const substitute = isLostLog(error) ? await substituteLogs(path, crypto) : undefined;
    if (substitute === undefined) throw error;
    return substitute;
  }
}

function isLostLog(error: unknown): error is DataDirectoryError {
  return error instanceof DataDirectoryError && (error.code === "amnesia" || error.code === "damaged");
}

async function survivorOf(root: string, log: SalvagedLog, crypto: Crypto): Promise<StoppedNode> {
  const path = groupPath(root, log.group);
  const { name } = ownMember(log.identity);
  const faults: string[] = [];
  const retirement = retirementOf(root);
  if (retirement !== undefined) faults.push(`retired: ${retirement}`);
  if (log.loss === LOG_LOSS) faults.push("its log is missing or unreadable, so only its state is used");
  else if (log.loss !== undefined)
    faults.push(`it ${log.loss}, so its log may be missing the last 250 ms of writes or more`);
  const { damaged } = log.recovered;
  if (damaged.length > 0) {
    const slots = `${lowestOf(damaged, 10).join(" ")}${damaged.length > 10 ? " ..." : ""}`;
    faults.push(`${damaged.length} log records are damaged or missing: slots ${slots}`);
  }
  const bases = await basesOf({ path, name, log }, crypto, faults);
  return { path, name, log, bases, faults };
}

/** The directory's state and snapshots, plus the empty state if its log goes back to the first slot. */
async function basesOf(
  { path, name, log }: Pick<StoppedNode, "path" | "name" | "log">,
  crypto: Crypto,
  faults: string[],
): Promise<readonly Base[]> {
  const { firstKept, learned, digest } = log.recovered;
  const bases: Base[] = [];
  const state = await readStateOffline(path, log.stateNumber, crypto);
  if (state.kind === "unusable") {
    faults.push(`${state.directory} is unusable: ${state.reason}`);
  } else {
    const { mark } = state;
    // The state may have slots that were lost with the journal.
    const isOfLog = mark.watermark >= firstKept && (mark.watermark <= learned || log.loss !== undefined);
    if (!isOfLog || (mark.watermark === learned && mark.digest !== digest)) {
      faults.push(`${state.directory} is unusable: it does not belong to the log`);
    } else {
      const initialState = stateBase(join(path, state.directory), mark, crypto);
      bases.push({ title: `${state.directory} of ${name}`, initialState });
    }
  }
  // A quarantined node's snapshots were taken from its corrupt state.
  const snapshots = quarantineOf(path) === undefined ? await readSnapshotsOffline(path, crypto) : [];
  for (const snapshot of snapshots) {
    const { clusterId, chunks, watermark } = snapshot.manifest;
    const isOurs = equalBytes(clusterId, log.identity.clusterId) && watermark <= learned;
    if (!isOurs || chunks !== snapshot.chunks) continue;
    bases.push({
      title: `${snapshot.directory} of ${name}`,
      initialState: snapshotBase(path, snapshot, crypto),
    });
  }
  if (firstKept <= slot(1)) {
    const genesis = log.group === ROOT_GROUP ? log.identity.genesis : log.recovered.membership.membership;
    bases.push({ title: `the log of ${name} alone`, initialState: emptyState(genesis) });
  }
  return bases;
}

/** The directories must belong to different members of one cluster: one of two copies would be stale. */
function requireOneCluster(one: StoppedNode, other: StoppedNode): void {
  const [left, right] = [one.log.identity, other.log.identity];
  if (!equalBytes(left.clusterId, right.clusterId))
    throw usageError(
      `${one.path} and ${other.path} belong to different clusters: specify directories from a single cluster`,
    );
  if (left.node === right.node)
    throw usageError(`${one.path} and ${other.path} both belong to ${one.name}: specify only the newer one`);
}

function problemOf(error: unknown): unknown {
  if (isLostLog(error)) {
    return new ProgramError(
      `${error.message}; nothing can be recovered from this directory: specify other members' directories, or ` +
        "restore the last backup with 'kvadm snapshot restore'",
      { reason: "unhealthy", code: error.code, cause: error },
    );
  }
  return dataDirectoryProblem(error);
}

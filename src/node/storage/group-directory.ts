import { dirname, join } from "node:path";
import { assert, present } from "../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { detached, type GroupDeps } from "./deps.ts";
import { liftQuarantine, quarantineOf } from "./directory/directory-contents.ts";
import type { Files } from "./disk.ts";
import { GROUPS_DIRECTORY, stateDirectoryName } from "./format/schema.ts";
import { failStop } from "./lmdb/failed-commits.ts";
import { type FoundCopies, LmdbSnapshots } from "./lmdb-snapshots.ts";
import { type FoundSnapshots, openSnapshots } from "./snapshots/snapshot-directory.ts";
import { AbsentState } from "./state/absent-state.ts";
import type { GroupState } from "./state/group-state.ts";
import { openUnfinishedState } from "./state/new-state-directory.ts";
import { StateCopy } from "./state/state-copy.ts";
import { removeOtherStates, StateDirectory } from "./state/state-directory.ts";
import { openUsableState, type StateSource } from "./state/usable-state.ts";
import type { DefragmentHooks, DefragmentOutcome, OpenFile, StateStorage } from "./storage.ts";

/** The parts of an open data directory that all of its groups share. */
export interface SharedParts extends Omit<GroupDeps, "dataDirectory" | "identity"> {
  /** The data directory. */
  readonly root: string;
}

interface FoundFiles extends Pick<StateSource, "stateNumber" | "genesis"> {
  /** Undefined when the state is lost or must not be used, so that another member has to provide one. */
  readonly state: StateDirectory | undefined;
  /** Why an existing state must not be used. */
  readonly quarantine: string | undefined;
  readonly snapshots: FoundCopies;
}

/** The directory with a group's states and snapshots. The root group's is the data directory itself. */
export function groupPath(root: string, group: GroupId): string {
  return group === ROOT_GROUP ? root : join(root, GROUPS_DIRECTORY, String(group));
}

/** The directories of the root group and of all other groups that have one. */
export function groupPaths(root: string, files: Files): string[] {
  return [ROOT_GROUP, ...groupsOnDisk(root, files)].map((group) => groupPath(root, group));
}

export function groupsOnDisk(root: string, files: Files): GroupId[] {
  const parent = join(root, GROUPS_DIRECTORY);
  const names = files.exists(parent) ? files.list(parent) : [];
  return names.filter((name) => /^[1-9][0-9]*$/.test(name)).map((name) => Number(name) as GroupId);
}

/** The state and the snapshots of one group. Each group has its own, so that a snapshot replaces only that state. */
export class GroupDirectory {
  readonly snapshots: LmdbSnapshots;
  readonly #deps: GroupDeps;
  readonly #absent: AbsentState;
  readonly #firstNumber: number;
  #state: StateDirectory | undefined;
  #copy: StateCopy | undefined;
  /** Resolves when the previous state is deleted. */
  #removal: Promise<void> = Promise.resolve();

  private constructor(deps: GroupDeps, found: FoundFiles) {
    this.#deps = deps;
    this.#state = found.state;
    this.#firstNumber = found.state?.number ?? found.stateNumber;
    this.#absent = new AbsentState(found.genesis, found.quarantine);
    const state = (): GroupState => present(this.#state, "I18: a snapshot needs an existing state").state;
    this.snapshots = new LmdbSnapshots(deps, found.snapshots, this.#firstNumber, state);
  }

  /** Opens the files, and rebuilds the state if necessary and possible. */
  static async open(
    group: GroupId,
    shared: SharedParts,
    { log, stateNumber, point }: Pick<StateSource, "log" | "stateNumber" | "point">,
  ): Promise<GroupDirectory> {
    const path = await makeGroupPath(shared.root, group, shared.disk);
    const { identity, identityBody } = shared.log;
    const deps = { ...shared, dataDirectory: path, identity: identityBody };
    // Only the root group has membership changes.
    const genesis = group === ROOT_GROUP ? identity.genesis : log.membership.membership;
    const quarantine = quarantineOf(path, shared.disk);
    const use = { clusterId: identity.clusterId, learned: log.learned, stateNumber };
    const found = await openSnapshots(deps, use);
    const own = quarantine === undefined ? found : await withoutOwnSnapshot(found);
    const snapshots = { ...own, receiving: await openUnfinishedState(deps, use) };
    const spared = snapshots.receiving === undefined ? [] : [snapshots.receiving.state.number];
    try {
      const source = { group, log, stateNumber, spared, point, genesis, latest: snapshots.latest };
      if (quarantine !== undefined) removeOtherStates(deps, [stateNumber, ...spared]);
      const state = quarantine === undefined ? await openUsableState(deps, source) : undefined;
      return new GroupDirectory(deps, { state, quarantine, snapshots, stateNumber, genesis });
    } catch (error) {
      for (const one of [snapshots.latest, snapshots.receiving?.state]) await one?.close();
      throw error;
    }
  }

  get state(): StateStorage {
    return this.#state?.state ?? this.#absent;
  }

  get stateFile(): OpenFile | undefined {
    return this.#state?.file;
  }

  /** Opens a state that was built from a snapshot. Resolves to the function to call once the log points to it. */
  prepareInstall(number: number): Promise<() => void> {
    assert(this.#state?.state.isFlushing !== true, "I19: nothing is flushed while a state is installed");
    assert(this.#copy === undefined, "I19: no state is installed while another changes its file");
    return this.snapshots
      .built(number)
      .files.take()
      .then((environment) => {
        const state = StateDirectory.adopt(number, this.#deps, present(environment, "a built state is open"));
        return () => this.#replace(state);
      });
  }

  defragment(hooks: DefragmentHooks, point: StateSource["point"]): void {
    assert(this.#copy === undefined, "one copy of a state at a time");
    const from = present(this.#state, "only a state that exists can be defragmented");
    const done = (outcome: DefragmentOutcome): void => {
      this.#copy = undefined;
      if (outcome === "defragmented") this.#deps.onPath?.("state-shrunk");
      hooks.done(outcome);
    };
    const to = this.snapshots.newState();
    this.#copy = new StateCopy(this.#deps, { from, to, point, hooks: { ...hooks, done } });
  }

  async verifyPages(): Promise<boolean> {
    return this.#state?.verifyPages() ?? true;
  }

  async close(): Promise<void> {
    await this.#copy?.stop();
    await this.snapshots.close();
    await this.#removal;
    await this.#state?.close();
  }

  #replace(state: StateDirectory): void {
    const { dataDirectory, disk, fatal } = this.#deps;
    const before = this.#state;
    this.#state = state;
    this.snapshots.onInstalled();
    liftQuarantine(dataDirectory, disk);
    const removed =
      before?.remove() ?? disk.removeInBackground(join(dataDirectory, stateDirectoryName(this.#firstNumber)));
    this.#removal = detached(
      this.#deps,
      removed.catch((error: unknown) => failStop("state", fatal, error)),
    );
  }
}

/** Creates the directory of a group if it is missing, and returns its path. */
export async function makeGroupPath(root: string, group: GroupId, files: Files): Promise<string> {
  const path = groupPath(root, group);
  if (files.exists(path)) return path;
  if (!files.exists(dirname(path))) files.makeDirectory(dirname(path));
  files.makeDirectory(path);
  await files.syncInBackground(dirname(path));
  await files.syncInBackground(root);
  return path;
}

/** Removes the directories of groups without a log. A crash while adding or removing a group can leave one behind. */
export function removeOtherGroups(root: string, groups: readonly GroupId[], files: Files): void {
  for (const group of groupsOnDisk(root, files))
    if (!groups.includes(group)) files.remove(groupPath(root, group));
}

/** Deletes the snapshot of an unusable state, so that it is never sent to another member. */
async function withoutOwnSnapshot(found: FoundSnapshots): Promise<FoundSnapshots> {
  await found.latest?.remove();
  return { ...found, latest: undefined };
}

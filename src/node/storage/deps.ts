import type { Crypto } from "../../core/base/seams.ts";
import type { Disk } from "./disk.ts";
import type { GuardDeps, HangGuard } from "./lmdb/hang-guard.ts";
import type { OpenedLog } from "./log/log-directory.ts";
import type { StoragePath } from "./sizes.ts";
import type { OpenStateThread } from "./state/lazy-thread.ts";

/** The storage layer's dependencies, supplied by the process that opens it. */
export interface StorageDeps extends GuardDeps {
  readonly crypto: Crypto;
  /** Defaults to the real disk. */
  readonly disk?: Disk;
  /** If absent, the main thread writes all state rows. */
  readonly openStateThread?: OpenStateThread;
  /** If absent, state pages are not prefetched. */
  readonly watchDiskReads?: () => () => boolean;
  /** Called when a state is unusable, in which case an operator should check the disk. */
  readonly onStateLost?: (reason: string, remedy: StateRepair) => void;
  /** Called before a file is repaired, which takes as long as copying it. */
  readonly onRepair?: (reason: string) => void;
  /** Checks the pages of an open environment as of its latest commit. Resolves to any damage found. */
  readonly findPageDamage?: (directory: string) => Promise<string | undefined>;
  /** Called when the directory is upgraded to a format that older releases refuse. */
  readonly onFormatRaised?: (from: number, to: number) => void;
  /** Receives every promise that is not awaited. If unset, failures become unhandled rejections. */
  readonly onDetached?: (work: Promise<unknown>) => void;
  /** Called with each code path that the storage takes. */
  readonly onPath?: (path: StoragePath) => void;
}

/** Marks background work. The simulator runs many processes in one, and has to know which of them failed. */
export function detached<Result>(
  deps: Pick<StorageDeps, "onDetached">,
  work: Promise<Result>,
): Promise<Result> {
  deps.onDetached?.(work);
  return work;
}

/**
 * `rebuilt`: recreated from the full log, or from a snapshot and the log. `fetched`: only another member can provide
 * it.
 */
type StateRepair = "rebuilt" | "fetched";

/** Dependencies shared by a group's states and snapshots. */
export interface GroupDeps extends StorageDeps {
  readonly disk: Disk;
  /** The directory with the group's states and snapshots. */
  readonly dataDirectory: string;
  /** The node's encoded identity. A state with a different identity is from another directory and is rejected. */
  readonly identity: Uint8Array;
  readonly log: OpenedLog;
  /** Monitors commits to snapshots and to states built from them. */
  readonly guard: HangGuard;
}

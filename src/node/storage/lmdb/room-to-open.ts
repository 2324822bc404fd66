import { accessSync, closeSync, constants, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { actAsOwner, isForeignWhileActing } from "../../../system/files/owner.ts";
import type { EnvironmentOptions } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { demandAddressSpace } from "./map-bytes.ts";

/** An environment takes three. The others stay free for the work that cannot wait, such as a sync or a new gateway. */
const DESCRIPTORS_NEEDED = 16;
const LOCK_FILE = "lock.mdb";

/** Calls lmdb's `open`. Even a reader creates and writes the lock file, so root reads a node's files as their owner. */
export function withRoomToOpen<T>(
  options: EnvironmentOptions,
  mapBytes: number,
  open: (path: string) => T,
): T {
  const acting = options.mode === "read" ? actAsOwner(options.path) : undefined;
  const { path } = acting ?? options;
  try {
    demandRoomToOpen({ ...options, path }, mapBytes);
    return open(path);
  } finally {
    acting?.end();
  }
}

/**
 * lmdb ends the process by a signal when the system refuses it a file or a map. So this asks for the same things first, and
 * throws the system's error.
 */
function demandRoomToOpen({ path, mode }: EnvironmentOptions, mapBytes: number): void {
  const probes: number[] = [];
  try {
    // Closing one of LMDB's own files would release this process's locks on it.
    while (probes.length < DESCRIPTORS_NEEDED) probes.push(openSync("/dev/null", "r"));
  } finally {
    for (const probe of probes) closeSync(probe);
  }
  const [data, lock] = [DATA_FILE, LOCK_FILE].map((name) => {
    const stats = statSync(join(path, name), { throwIfNoEntry: false });
    if (stats !== undefined && mode !== "read") accessSync(join(path, name), constants.R_OK | constants.W_OK);
    // `access` answers for root, also while root acts as another user.
    if (stats !== undefined && isForeignWhileActing(stats))
      closeSync(openSync(join(path, name), name === LOCK_FILE ? "r+" : "r"));
    return stats?.size ?? 0;
  });
  demandAddressSpace(Math.max(mapBytes, data ?? 0) + (lock ?? 0));
}

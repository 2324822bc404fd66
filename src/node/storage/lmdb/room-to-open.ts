import { accessSync, appendFileSync, closeSync, constants, existsSync, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { actAsOwner, isForeignWhileActing } from "../../../system/files/owner.ts";
import { isCopyOnWrite, SYSTEM_FILES } from "../directory/files.ts";
import { type EnvironmentOptions, PAGE_BYTES } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { demandAddressSpace } from "./map-bytes.ts";

/** An environment needs three. The rest are reserved for urgent work, such as a sync or a gateway restart. */
const DESCRIPTORS_NEEDED = 16;
const LOCK_FILE = "lock.mdb";

/** Calls lmdb's `open`. Even a reader creates and writes the lock file, so root reads a node's files as their owner. */
export function withRoomToOpen<T>(
  options: EnvironmentOptions,
  mapBytes: number,
  open: (path: string) => T,
): T {
  using acting = options.mode === "read" ? actAsOwner(options.path) : undefined;
  const { path } = acting ?? options;
  demandRoomToOpen({ ...options, path }, mapBytes);
  return open(path);
}

/**
 * lmdb crashes if it cannot open a file or create a mapping. So this acquires the same resources first, and throws the system
 * error instead.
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
    // `access` checks root's permissions, even while root is acting as another user.
    if (stats !== undefined && isForeignWhileActing(stats))
      closeSync(openSync(join(path, name), name === LOCK_FILE ? "r+" : "r"));
    return stats?.size ?? 0;
  });
  // LMDB would map a sparse lock file, and on a full disk the first write to it would crash the process.
  if (lock === 0 && mode !== "read" && existsSync(path))
    appendFileSync(join(path, LOCK_FILE), new Uint8Array(PAGE_BYTES), { mode: 0o600 });
  // On these file systems, so would a write to a page that is already allocated.
  if (existsSync(path) && isCopyOnWrite(path) && SYSTEM_FILES.isFull(path))
    throw Object.assign(new Error(`ENOSPC: no space left on device, open '${join(path, LOCK_FILE)}'`), {
      code: "ENOSPC",
    });
  demandAddressSpace(Math.max(mapBytes, data ?? 0) + (lock ?? 0));
}

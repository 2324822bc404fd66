import { readFileSync } from "node:fs";
import { GROUPS_MAX } from "../../../core/base/limits.ts";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";

/** This reserves address space, not disk space. Maps are never resized, because that leaks the old mapping. */
const MAP_BYTES_MAX = 2 ** 40;
/** The maximum number of open maps, covering old and new logs, states and snapshots. */
const MAPS_MAX = 8;
const MAP_BYTES_MIN = 2 ** 28;
const PAGE_BYTES = 2 ** 16;

/**
 * The size of each environment's map. LMDB crashes the process when a map does not fit. Some architectures give a process 512
 * GiB or less, and `ulimit -v` may allow less. Throws when the space is too small for any map.
 */
export function mapBytes(spaceBytes: number = freeAddressSpace()): number {
  const share = Math.floor(spaceBytes / MAPS_MAX / PAGE_BYTES) * PAGE_BYTES;
  if (share >= MAP_BYTES_MIN) return Math.min(MAP_BYTES_MAX, share);
  throw tooLittle(spaceBytes);
}

/** Throws if a map of this size would exceed the address space limit or leave no room for the heap. */
export function demandAddressSpace(bytes: number): void {
  const freeBytes = freeBelowLimit();
  if (freeBytes < bytes + MAP_BYTES_MIN) throw tooLittle(freeBytes);
}

function tooLittle(freeBytes: number): Error {
  const mebibytes = Math.floor(Math.max(0, freeBytes) / 2 ** 20);
  return new Error(`this process has only ${mebibytes} MiB of address space left`);
}

/**
 * The initial map size of a non-root group, derived from the root group's. There may be hundreds, so they are smaller,
 * and LMDB grows one that fills up.
 */
export function groupMapBytes(homeBytes: number): number {
  const share = homeBytes === MAP_BYTES_MAX ? 16 : GROUPS_MAX;
  return Math.floor(homeBytes / share / PAGE_BYTES) * PAGE_BYTES;
}

/** The remaining address space of this process. Without /proc, assumes a large machine. */
function freeAddressSpace(): number {
  // The stack is at the top of the process's address space.
  const top = Number.parseInt(
    /^[0-9a-f]+-([0-9a-f]+) .*\[stack\]$/m.exec(text("/proc/self/maps"))?.[1] ?? "",
    16,
  );
  const space = Number.isNaN(top) ? 2 ** 47 : 2 ** Math.ceil(Math.log2(top));
  return freeBelowLimit(space);
}

function freeBelowLimit(space = Number.POSITIVE_INFINITY): number {
  const limit = Number(/^Max address space\s+(\d+)/m.exec(text("/proc/self/limits"))?.[1] ?? space);
  const used = Number(/^VmSize:\s+(\d+) kB/m.exec(text("/proc/self/status"))?.[1] ?? 0) * 1024;
  return Math.min(limit, space) - used;
}

function text(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    // Otherwise a process that is out of file descriptors would assume an unlimited address space.
    if (machineLimitOf(error) !== undefined) throw error;
    return "";
  }
}

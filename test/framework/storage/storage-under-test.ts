import type { Test } from "tap";
import type { GroupId, Slot } from "../../../src/core/base/ids.ts";
import type { Storage } from "../../../src/node/storage/storage.ts";

/** One kind of storage under test: a directory that can be opened again and again. */
export interface StorageUnderTest {
  open(): Promise<Storage>;
  /** Damages the slot's record while the storage is closed. */
  damage(group: GroupId, slot: Slot): Promise<void>;
  /** Damages a key's row while the storage is closed. */
  damageKey(group: GroupId, key: Uint8Array): Promise<void>;
  /** Damages a chunk of the snapshot while the storage is closed. */
  damageChunk(group: GroupId, index: number): Promise<void>;
  /** Releases everything; also when a test failed half-way. */
  dispose(): Promise<void>;
}

/** Gives a fresh, initialised storage. */
export type MakeStorage = (t: Test) => Promise<StorageUnderTest>;

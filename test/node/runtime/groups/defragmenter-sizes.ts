import type { Member } from "../../../../src/lab/world/member.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";

export const [KEYS, VALUE_BYTES] = [30, 100_000];
export const WRITTEN_BYTES = KEYS * VALUE_BYTES;
export const SIZED = {
  sizes: { ...SIZES, ringSectors: 256, commitSectorsMax: 64 },
  tailSlots: 5,
  snapshotSlots: 100_000,
};

export const bytesOf = ({ storage }: Member, start = ""): number =>
  storage.environments(start).reduce((sum, [, { bytes }]) => sum + bytes, 0);

import { ballot, converted, count, declaredMessage, mapped, slot, word } from "../declared-message.ts";
import { countField, malformed, positiveField, textField } from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import { SNAPSHOT_HASH } from "../members/snapshot-codec.ts";
import type { SlotItem } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";

// Messages about a node's log, state hash and snapshots.

const SLOT_KINDS: readonly SlotItem["kind"][] = ["noop", "batch", "membership", "genesis", "damaged"];
/** Greater than the number of operation kinds. */
const OPERATION_NAMES_MAX = 64;

export const SLOT = declaredMessage<kvd.SlotItem.$Properties, SlotItem>({
  slot: slot("slot"),
  ballot: ballot("ballot"),
  kind: word("kind of slot", SLOT_KINDS),
  bytes: count("bytes"),
  commands: count("commands"),
  operations: mapped(operationsField, (counts) => [...counts].map(([name, value]) => ({ name, value }))),
});

function operationsField(counted: readonly kvd.Counter.$Properties[]): ReadonlyMap<string, number> {
  if (counted.length > OPERATION_NAMES_MAX) malformed(`a slot lists too many operations: ${counted.length}`);
  return new Map(
    counted.map(({ name, value }) => [
      textField(name ?? "", NAME_CHARACTERS_MAX, "operation"),
      positiveField(value ?? 0, "count"),
    ]),
  );
}

export const KNOWN_STATE = converted(
  ({ known, hash, keys }: Pick<kvd.StateHashReply, "known" | "hash" | "keys">) => {
    const state = { hash: countField(hash, "hash"), keys: countField(keys, "keys") };
    return known ? state : undefined;
  },
  (state) => ({ known: state !== undefined, ...state }),
);

export const OFFERED_SNAPSHOT = converted(
  ({
    making,
    manifest,
    hash,
    chunks,
  }: Pick<kvd.SnapshotReply, "making" | "manifest" | "hash" | "chunks">) => {
    if (making) return undefined;
    if (manifest.length === 0) malformed("a snapshot without a manifest");
    return { manifest, hash: SNAPSHOT_HASH(hash), chunks: countField(chunks, "chunks") };
  },
  (offered) => offered ?? { making: true },
);

import { declaredPayload, word } from "../declared-message.ts";
import { SHRINK_PHASES, type ShrinkPhase } from "../disk-metrics.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/** Tells the other members that the sender is waiting to defragment, is defragmenting, or is done. */
export interface ShrinkMessage {
  readonly phase: ShrinkPhase;
}

const SHRINK: PayloadCodec<ShrinkMessage> = declaredPayload(MESSAGE_TYPE.shrinking, kvd.Shrinking, {
  phase: word("phase", SHRINK_PHASES),
});

export const encodeShrink = SHRINK.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeShrink(payload: Uint8Array): ShrinkMessage | string {
  return decodeBytes(payload, (reader) => SHRINK.read(reader.skip(1)));
}

import { declaredPayload, word } from "../declared-message.ts";
import { DEFRAGMENT_PHASES, type DefragmentPhase } from "../disk-metrics.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";

/** Tells the other members that the sender is waiting to defragment, is defragmenting, or is done. */
export interface DefragmentMessage {
  readonly phase: DefragmentPhase;
}

const DEFRAGMENT: PayloadCodec<DefragmentMessage> = declaredPayload(MESSAGE_TYPE.shrinking, kvd.Shrinking, {
  phase: word("phase", DEFRAGMENT_PHASES),
});

export const encodeDefragment = DEFRAGMENT.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeDefragment(payload: Uint8Array): DefragmentMessage | string {
  return decodeBytes(payload, (reader) => DEFRAGMENT.read(reader.skip(1)));
}

import protobuf from "protobufjs/minimal.js";

/** What the front says about a call, before the payload of its request. It never crosses the network. */
export interface CallHead {
  /** How long the front waits for the answer. */
  readonly timeoutMs: number;
  /** The principal of the front's caller, or else its address. Empty if the front asks for itself. */
  readonly sender: string;
  /** The calls of one connection have the same number, unless they are `BEGUN`. */
  readonly connection: number;
}

/** Stands for the connection of a caller that has had a part of its answer. */
export const BEGUN = 0;

export function encodeCallHead({ timeoutMs, sender, connection }: CallHead): Uint8Array {
  return new protobuf.Writer().uint32(timeoutMs).string(sender).uint32(connection).finish();
}

/** Only the node's own front sends calls, so a malformed head is a bug, and throws. */
export function decodeCall(bytes: Uint8Array): CallHead & { readonly payload: Uint8Array } {
  const reader = new protobuf.Reader(bytes);
  const [timeoutMs, sender, connection] = [reader.uint32(), reader.string(), reader.uint32()];
  return { timeoutMs, sender, connection, payload: bytes.subarray(reader.pos) };
}

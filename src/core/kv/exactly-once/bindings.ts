import { assert } from "../../base/assert.ts";
import { concatBytes, EMPTY_BYTES, equalBytes, hasBytesAt } from "../../base/bytes.ts";
import type { RequestIdentity } from "../command.ts";
import { ANONYMOUS, type Author } from "../history/authors.ts";
import { keyText } from "../key-text.ts";

// Client IDs are self-assigned, so the leader records each command's sender and a strong payload hash in the batch.
// Layout for each command: the fingerprint, the length of its `senderName` in one byte, and that name.

/** Length of the SHA-256 prefix used as a fingerprint. It is long enough to rule out collisions. */
export const FINGERPRINT_BYTES = 16;

/** A command's identity in the exactly-once table. */
export interface Binding {
  /** See `boundClient`. */
  readonly client: Uint8Array;
  /** The payload's fingerprint, one character per byte. */
  readonly fingerprint: string;
  readonly author: Author;
}

/** The client id followed by the principal name, so that principals cannot refer to each other's requests. */
export function boundClient(client: Uint8Array, principal: Uint8Array): Uint8Array {
  return principal.length === 0 ? client : concatBytes([client, principal]);
}

/** `principal` is empty if the sender has none. `hash` is the SHA-256 of the payload, as text. */
export function encodeBindings(
  senders: readonly { readonly principal: string; readonly hash: string }[],
): Uint8Array {
  const bytes = new Uint8Array(
    senders.reduce((sum, one) => sum + FINGERPRINT_BYTES + 1 + one.principal.length, 0),
  );
  let at = 0;
  for (const { principal, hash } of senders) {
    for (let index = 0; index < FINGERPRINT_BYTES; index++) bytes[at++] = hash.charCodeAt(index);
    bytes[at++] = principal.length;
    for (let index = 0; index < principal.length; index++) bytes[at++] = principal.charCodeAt(index);
  }
  return bytes;
}

const UNITS = new Array<number>(FINGERPRINT_BYTES).fill(0);

/** One binding for each command. Consecutive commands of one client share its array. */
export function decodeBindings(
  bytes: Uint8Array,
  commands: readonly { readonly identity: RequestIdentity }[],
): Binding[] {
  const bindings: Binding[] = [];
  let unbound: Uint8Array = EMPTY_BYTES;
  let principal: Uint8Array = EMPTY_BYTES;
  let client: Uint8Array = EMPTY_BYTES;
  let author = ANONYMOUS;
  let at = 0;
  for (const { identity } of commands) {
    for (let index = 0; index < FINGERPRINT_BYTES; index++) UNITS[index] = bytes[at++] ?? 0;
    const length = bytes[at++] ?? 0;
    const isOtherSender = length !== principal.length || !hasBytesAt(bytes, at, principal);
    if (isOtherSender) {
      principal = length === 0 ? EMPTY_BYTES : bytes.subarray(at, at + length);
      author = authorOf(principal);
    }
    if (isOtherSender || !equalBytes(identity.client, unbound)) {
      unbound = identity.client;
      client = boundClient(unbound, principal);
    }
    at += length;
    bindings.push({ client, fingerprint: String.fromCharCode.apply(null, UNITS), author });
  }
  assert(at === bytes.length, "I20: a batch has one binding for each command");
  return bindings;
}

const DOT = 0x2e;

/** Authors are identified by ID only, without the serial suffix. */
function authorOf(sender: Uint8Array): Author {
  if (sender.length === 0) return ANONYMOUS;
  const dot = sender.lastIndexOf(DOT);
  return { kind: "principal", id: keyText(dot < 0 ? sender : sender.subarray(0, dot)) };
}

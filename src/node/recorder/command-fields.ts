import type { Crypto } from "../../core/base/seams.ts";
import { type Command, declarationOf } from "../../core/kv/command.ts";
import { decodeBatch } from "../../core/wire/commands/command-codec.ts";

/** Keeps trace lines short. */
const KEYS_MAX = 32;
const HASH_BYTES = 8;

const decoder = new TextDecoder();

export type CommandFields = Readonly<Record<"requests" | "keys", readonly string[]>>;

/** A key as text, without characters that could break the row layout. */
export function printableKey(key: Uint8Array): string {
  return decoder.decode(key).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "·");
}

/** A key identifier that is the same on every node of a cluster. */
export function hashedKey(key: Uint8Array, clusterId: Uint8Array, crypto: Pick<Crypto, "hmac">): string {
  return `#${crypto.hmac(clusterId, key).subarray(0, HASH_BYTES).toHex()}`;
}

/** The request ids of some commands, and the keys that they access. A range counts as its first key. */
export function commandFields(commands: readonly Command[], nameOf = printableKey): CommandFields {
  const keys = new Set<string>();
  for (const { operation } of commands) {
    const access = declarationOf(operation).access(operation);
    if (typeof access === "string") continue;
    for (const { start } of access) if (keys.size < KEYS_MAX) keys.add(nameOf(start));
  }
  return {
    requests: commands.map(
      ({ identity }) => `${identity.client.subarray(0, 4).toHex()}-${identity.sequence}`,
    ),
    keys: [...keys],
  };
}

/** The commands in a batch, or undefined if the bytes are not a valid batch. */
export function commandsIn(bytes: Uint8Array): readonly Command[] | undefined {
  const batch = decodeBatch(bytes);
  return typeof batch === "string" ? undefined : batch.commands;
}

import { toHex } from "../../base/bytes.ts";
import { type Command, declarationOf } from "../../kv/command.ts";
import type { JsonObject } from "../../node/trace/trace-line.ts";
import { decodeBatch } from "../../wire/command-codec.ts";

/** Keeps the line of a trace short. */
const KEYS_MAX = 32;

const decoder = new TextDecoder();

/** A key as text, without characters that could disturb a row. */
export function printableKey(key: Uint8Array): string {
  return decoder.decode(key).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "·");
}

/** The request ids of some commands, and the keys that they access. A range counts as its first key. */
export function commandFields(commands: readonly Command[]): { requests: string[]; keys: string[] } {
  const keys = commands.flatMap(({ operation }) => {
    const access = declarationOf(operation).access(operation);
    return typeof access === "string" ? [] : access.map(({ start }) => printableKey(start));
  });
  return {
    requests: commands.map(({ identity }) => `${toHex(identity.client.subarray(0, 4))}-${identity.sequence}`),
    keys: [...new Set(keys)].slice(0, KEYS_MAX),
  };
}

/** The commands of a batch; undefined if the bytes do not decode. */
export function commandsIn(bytes: Uint8Array): readonly Command[] | undefined {
  const batch = decodeBatch(bytes);
  return typeof batch === "string" ? undefined : batch.commands;
}

/** The content of recorded bytes; undefined when the trace has only their length. */
export function contentOf({ base64 }: JsonObject): Uint8Array | undefined {
  return typeof base64 === "string" ? new Uint8Array(Buffer.from(base64, "base64")) : undefined;
}

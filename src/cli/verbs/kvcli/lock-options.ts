import type { Options } from "yargs";
import type { Holder } from "../../../client/replies.ts";
import type { Arguments } from "../../program/command.ts";
import { usageError } from "../../program/program-error.ts";
import type { Json } from "../../program/result.ts";
import { jsonBytes, refuseReplaced } from "../../syntax/key-text.ts";
import { ttlOf } from "./data-options.ts";

export const HOLD_OPTIONS: Readonly<Record<string, Options>> = {
  ttl: { type: "string", describe: "how long it outlives a holder that is not heard of [15s]" },
  "leave-running": {
    type: "boolean",
    describe: "let go when the command has ended, though what it started still runs",
  },
};

export function ttlOptionOf(args: Arguments): { readonly ttlMs?: number } {
  const ttl = args.optionalText("ttl");
  return ttl === undefined ? {} : { ttlMs: ttlOf(ttl, "--ttl") };
}

/** The name of a lock or an election, which is text. */
export function lockNameOf(args: Arguments): string {
  const name = args.text("name");
  if (name === "") throw usageError("a lock needs a name");
  refuseReplaced(name, "such a name cannot be typed");
  return name;
}

/** The command behind the --. Its bytes are handed on, so that all of them have to be known. */
export function heldWordsOf(args: Arguments): readonly string[] {
  const words = args.texts("command");
  for (const word of words) refuseReplaced(word, "such an argument cannot be handed on");
  return words;
}

/** Null for nobody. */
export function jsonHolder(holder: Holder | undefined): Json | null {
  if (holder === undefined) return null;
  const { key, token, leaseId, value } = holder;
  return { ...jsonBytes("key", key), token, lease: leaseId, ...jsonBytes("value", value) };
}

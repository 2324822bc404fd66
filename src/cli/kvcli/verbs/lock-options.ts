import type { Options } from "yargs";
import type { Holder } from "../../../client/replies.ts";
import type { Arguments } from "../../shared/program/command.ts";
import { usageError } from "../../shared/program/program-error.ts";
import type { Json } from "../../shared/program/result.ts";
import { ttlOf } from "../../shared/session/data-options.ts";
import { jsonBytes, refuseReplaced } from "../../shared/syntax/key-text.ts";

export const HOLD_OPTIONS: Readonly<Record<string, Options>> = {
  ttl: { type: "string", describe: "release it after the holder has been silent for this long [15s]" },
  "leave-running": {
    type: "boolean",
    describe: "release it when the command exits, and leave the command's children running",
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

/** The command after `--`. Its words must be valid UTF-8 to be passed on unchanged. */
export function heldWordsOf(args: Arguments): readonly string[] {
  const words = args.texts("command");
  for (const word of words) refuseReplaced(word, "such an argument cannot be passed on");
  return words;
}

/** Null if there is no holder. */
export function jsonHolder(holder: Holder | undefined): Json | null {
  if (holder === undefined) return null;
  const { key, token, leaseId, value } = holder;
  return { ...jsonBytes("key", key), token, lease: leaseId, ...jsonBytes("value", value) };
}

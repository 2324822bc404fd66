import type { Options } from "yargs";
import { KEY_ENCODINGS, type KeyEncoding, parseKey } from "../../../system/text/key-text.ts";
import type { Arguments } from "../program/command.ts";

export const KEY_OPTIONS: Readonly<Record<string, Options>> = {
  "key-encoding": {
    alias: "k",
    type: "string",
    choices: KEY_ENCODINGS,
    describe: "key encoding: utf8, escaped (\\xHH), hex or base64 [utf8]",
  },
};

/** A prefix or range bound, possibly empty. */
export function keyBoundOf(args: Arguments, text: string): Uint8Array {
  const encoding = KEY_ENCODINGS.find((name) => name === args.optionalText("key-encoding"));
  return parseKey(text, encoding ?? ("utf8" satisfies KeyEncoding));
}

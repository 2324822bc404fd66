import type { Client } from "../../../client/client.ts";
import { refuseOpenPrefix } from "../../../client/live/tree-keys.ts";
import { usageError } from "../../../core/base/program-error.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { withClient } from "../../shared/session/session.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { readOptionsOf } from "./data-options.ts";

/** Like `withClient`, for a command with a prefix. A `*` that no key has there was meant as a pattern, and is refused. */
export function withPrefixClient<T>(run: Run, use: (client: Client) => Promise<T>): Promise<T> {
  const { args } = run;
  const text = args.optionalText("prefix") ?? "";
  return withClient(run, async (client) => {
    // Keys such as `certs/*.example.com` may exist only at the requested point in time.
    const isPast = ["rev", "at", "from"].some((name) => args.has(name));
    if (!(isPast ? text.endsWith("*") : text.includes("*"))) return use(client);
    const first = { prefix: keyBoundOf(args, text), limit: 1, keysOnly: true, ...readOptionsOf(run) };
    if ((await client.range(first)).items.length > 0) return use(client);
    const fix = text.endsWith("*") ? "omit the trailing * from the prefix" : "a prefix is not a pattern";
    throw usageError(`no key begins with '${text}': ${fix}; for a literal *, write \\x2a and add -k escaped`);
  });
}

/** The prefix of a configuration. */
export function prefixOf(args: Arguments, name: string): Uint8Array {
  if (!args.has(name)) throw usageError(`--${name} is missing: specify the keys, as in --${name} app/`);
  const prefix = keyBoundOf(args, args.text(name));
  if (prefix.length === 0) throw usageError(`--${name} is empty: specify a prefix, such as app/`);
  if (args.text(name).endsWith("*")) throw usageError(`--${name}: omit the trailing * from the prefix`);
  refuseOpenPrefix(prefix);
  return prefix;
}

import type { Client } from "../../../client/client.ts";
import { usageError } from "../../../core/base/program-error.ts";
import type { Run } from "../../shared/program/command.ts";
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

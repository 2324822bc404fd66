/** Arguments and options that name keys or key prefixes. */
const KEY_ARGUMENTS = ["key", "keys", "prefix", "start", "end"];
const KEY_OPTIONS = ["prefix", "range", "after"];
const NODE_ARGUMENTS = ["node", "nodes"];
const NODE_OPTIONS = ["to"];

/** The kinds of names that completion can fetch from a cluster. */
export type Known = "keys" | "nodes";

/** The kind of name that this argument takes, if a cluster can list such names. */
export function knownArgument(name: string, isEncoded = false): Known | undefined {
  if (KEY_ARGUMENTS.includes(name) && !isEncoded) return "keys";
  return NODE_ARGUMENTS.includes(name) ? "nodes" : undefined;
}

/** Like `knownArgument`, for an option's value. */
export function knownOption(name: string, isEncoded = false): Known | undefined {
  if (KEY_OPTIONS.includes(name) && !isEncoded) return "keys";
  return NODE_OPTIONS.includes(name) ? "nodes" : undefined;
}

import type { JsonTokens } from "../../../core/kv/arguments/json-tokens.ts";

/** Fields that protect a write. One of each group is enough. */
const SAFEGUARDS = [["compare"], ["lease", "ttl", "keep_ttl", "keep_lease"]];

/** The first warning about each request body. */
const WARNINGS = new WeakMap<JsonTokens, string>();

interface Members {
  has(name: string): boolean;
  json(name: string): unknown;
}

/** Records a safeguard that is null. It cannot be an error, because many encoders write null for an unset field. */
export function noteNullSafeguard(document: JsonTokens, members: Members): void {
  if (WARNINGS.has(document)) return;
  const isUnset = (name: string): boolean =>
    (members.json(name) ?? members.json(`${name}_b64`)) === undefined;
  for (const names of SAFEGUARDS) {
    const dropped = names.find((name) => members.has(name));
    if (dropped !== undefined && names.every(isUnset))
      WARNINGS.set(document, `${dropped} is null and was ignored; give it a value, or omit it`);
  }
}

export function nullWarningOf(document: JsonTokens): string | undefined {
  return WARNINGS.get(document);
}

import { unreachable } from "../../../core/base/assert.ts";
import { concatBytes, EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { CLUSTER_0_3, type ClusterVersion } from "../../../core/base/cluster-version.ts";
import { VALUE_BYTES_MAX, VALUE_BYTES_MAX_BEFORE_UPGRADE } from "../../../core/base/limits.ts";
import { mergeJson } from "../../../core/kv/arguments/json-merge.ts";
import { jsonTokens } from "../../../core/kv/arguments/json-tokens.ts";
import type { Change } from "../../../core/kv/arguments/operation-parts.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { NEVER, runToEnd } from "../../../core/kv/pausable.ts";
import { conflictWith, Refused } from "./reference-refusal.ts";

const NUMBER = /^(?:0|-?[1-9][0-9]{0,18})$/;

/** Returns the result of a read-modify-write, or undefined if the record is unchanged. Throws Refused. */
export function changedValue(
  change: Change,
  present: KeyRecord | undefined,
  version: ClusterVersion,
): Uint8Array | undefined {
  const value = unboundedValue(change, present);
  const bytesMax = version >= CLUSTER_0_3 ? VALUE_BYTES_MAX : VALUE_BYTES_MAX_BEFORE_UPGRADE;
  if (value !== undefined && value.length > bytesMax) throw new Refused("bad_value");
  return value;
}

function unboundedValue(change: Change, present: KeyRecord | undefined): Uint8Array | undefined {
  const { argument } = change;
  const value = present?.value;
  switch (change.kind) {
    case "incr":
      return numberText((value === undefined ? 0n : numberOf(value)) + numberOf(argument));
    case "max":
    case "min": {
      if (value === undefined) return argument;
      const stored = numberOf(value);
      const given = numberOf(argument);
      return (change.kind === "max" ? given > stored : given < stored) ? argument : undefined;
    }
    case "append":
      return concatBytes([value ?? EMPTY_BYTES, argument]);
    case "prepend":
      return concatBytes([argument, value ?? EMPTY_BYTES]);
    case "set-if-absent":
      return value === undefined ? argument : undefined;
    case "cas":
      if (value === undefined || !equalBytes(value, change.expected)) throw conflictWith(present);
      return argument;
    case "json-merge": {
      const target = value === undefined ? undefined : jsonTokens(value);
      const patch = jsonTokens(argument);
      if (typeof target === "string" || typeof patch === "string") throw new Refused("bad_value");
      return runToEnd(mergeJson(target, patch, NEVER));
    }
    default:
      return unreachable(change);
  }
}

export function numberOf(value: Uint8Array): bigint {
  const text = value.length > 20 ? "" : keyText(value);
  if (!NUMBER.test(text)) throw new Refused("bad_value");
  return inBounds(BigInt(text));
}

function numberText(number: bigint): Uint8Array {
  return textBytes(inBounds(number).toString());
}

function inBounds(number: bigint): bigint {
  if (BigInt.asIntN(64, number) !== number) throw new Refused("bad_value");
  return number;
}

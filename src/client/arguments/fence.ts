import type { Fenced } from "../../core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../core/kv/command.ts";
import type { FencedOptions } from "../options.ts";
import { bytesOf } from "./key-bytes.ts";
import { misuse, objectOf, wholeNumber } from "./misuse.ts";

/** Adds the fence of the options to a change, if they have one. */
export function fenced<Write extends Operation & Fenced>(write: Write, { fence }: FencedOptions): Write {
  if (fence === undefined) return write;
  objectOf(fence, "a fence");
  const token = wholeNumber(fence.token, "the fence's token");
  if (token === 0) throw misuse("a fence's token must not be 0");
  return { ...write, fence: { key: bytesOf(fence.key), token } };
}

import { keyAccess } from "./access/key-access.ts";
import { declarationOf, type Operation } from "./command.ts";
import { fenceOf } from "./fence.ts";
import type { KeyInterval } from "./key-record.ts";

/** The keys on which an operation depends, its fence included; empty for one that names no keys. */
export function keysOfOperation(operation: Operation): readonly KeyInterval[] {
  const access = declarationOf(operation).access(operation);
  const keys = typeof access === "string" ? [] : access;
  const fence = fenceOf(operation);
  return fence === undefined ? keys : [...keys, keyAccess("read", fence.key)];
}

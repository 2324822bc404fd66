import type { Client } from "../../../../client/client.ts";
import type { ChangesOptions } from "../../../../client/options.ts";
import type { ChangesPage } from "../../../../client/replies.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { boundsOf } from "../../../../system/etcd-protocol/intervals.ts";
import type { Scope } from "./cursor.ts";

/** The pause after an empty page from a node that has not applied the wanted revision yet. */
export const LAG_MS = 5;

export function readPage(
  client: Client,
  scope: Scope,
  place: ChangesOptions,
  onPart?: (part: ChangesPage) => void,
): Promise<ChangesPage> {
  return client.changes({ ...boundsOf(scope), previous: scope.previous, ...place }, onPart);
}

/** Turns a failed request into a value. Any other error is a bug, and is thrown again. */
export function asKvdError(error: unknown): KvdError {
  if (error instanceof KvdError) return error;
  throw error;
}

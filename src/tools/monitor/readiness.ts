import type { Client } from "../../client/client.ts";
import { KvdError } from "../../core/base/errors.ts";
import { listenerFailuresOf } from "../../core/health/listeners.ts";
import type { PolledMember } from "./poll.ts";

/** Undefined if the member serves linearizable reads, and all its listeners work. */
export async function whyNotReady(
  client: Client,
  { name, address, status }: PolledMember,
  timeoutMs: number,
): Promise<string | undefined> {
  if (status === undefined) return `${name} does not answer`;
  const failures = listenerFailuresOf(name, status.listeners);
  if (failures.length > 0) return failures.map(({ text }) => text).join("; ");
  try {
    // This linearizable read can target a single node. Its result is not used.
    await client.principals({ endpoint: address, timeoutMs });
    return undefined;
  } catch (error) {
    if (error instanceof KvdError) return `${name} serves no reads: ${error.message}`;
    throw error;
  }
}

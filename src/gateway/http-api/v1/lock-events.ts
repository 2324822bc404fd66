import type { Holder } from "../../../client/replies.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { jsonLine } from "../http/json-pieces.ts";
import { octetsField } from "../http/octets.ts";
import { problemOf } from "../http/problem.ts";
import type { Answer, Context } from "../http/route.ts";
import { endOnOutage } from "./watch-routes.ts";

const EVENTS_TYPE = "text/event-stream";
const NO_STORE = { "Cache-Control": "no-store" };

export function seen(holder: Holder | undefined): Readonly<Record<string, unknown>> {
  if (holder === undefined) return { held: false, fencing_token: null };
  const { key, token, leaseId, value } = holder;
  return {
    held: true,
    fencing_token: token,
    lease: leaseId,
    ...octetsField("key", key),
    ...octetsField("value", value),
  };
}

/**
 * Waits for the initial state, so that errors can still set the HTTP status. EventSource stops retrying on an error
 * status, so reconnecting clients receive outages as events.
 */
export async function observed(
  { client, ended }: Context,
  name: Uint8Array,
  isResumed: boolean,
): Promise<Answer> {
  const holders = client.observe(name, { signal: ended(), onOutage: endOnOutage });
  const first = holders.next();
  await first.catch((error: unknown) => {
    if (!(isResumed && error instanceof KvdError && error.failure.retryable)) throw error;
  });
  const chunks = holderEvents(first, holders);
  return { status: 200, headers: NO_STORE, body: { kind: "stream", type: EVENTS_TYPE, chunks } };
}

async function* holderEvents(
  first: Promise<IteratorResult<Holder | undefined>>,
  others: AsyncIterable<Holder | undefined>,
) {
  try {
    yield holderEvent((await first).value);
    for await (const holder of others) yield holderEvent(holder);
  } catch (error) {
    // The id only marks the next request as a reconnection.
    yield `event: reset\ndata: ${jsonLine(problemOf(error, "", false).body)}\nid: reset\n\n`;
  }
}

function holderEvent(holder: Holder | undefined): string {
  return `event: holder\ndata: ${jsonLine(seen(holder))}\n\n`;
}

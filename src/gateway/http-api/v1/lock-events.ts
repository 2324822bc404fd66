import type { Holder } from "../../../client/replies.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { eventStream } from "../http/event-stream.ts";
import { mapped } from "../http/pulled.ts";
import type { Answer, Context } from "../http/route.ts";
import { endOnOutage } from "./watch-routes.ts";

export function seen(holder: Holder | undefined): Readonly<Record<string, unknown>> {
  if (holder === undefined) return { held: false, fencing_token: null };
  const { key, token, leaseId, value } = holder;
  return {
    held: true,
    fencing_token: token,
    lease: leaseId,
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
  };
}

/**
 * Streams the holder and its changes. A reconnect also begins with the current holder, because the client may have discarded
 * what it knew at the `reset`.
 */
export function observed({ lasting, timers }: Context, name: Uint8Array): Promise<Answer> {
  const { client, signal } = lasting();
  const holders = client.observe(name, { signal, onOutage: endOnOutage });
  const events = mapped(holders, (holder) => ({
    kind: "holder",
    id: `${holder?.token ?? 0}`,
    data: seen(holder),
  }));
  return eventStream(events, timers);
}

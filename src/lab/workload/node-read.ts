import { KvdError } from "../../base/errors.ts";
import type { Address } from "../../base/seams.ts";
import { Dispatcher } from "../../client/calls/dispatcher.ts";
import type { LinksDeps } from "../../client/calls/links.ts";
import type { KeyRecord } from "../../kv/key-record.ts";

/** A linearizable read that is sent to one node only. Followers answer it in another way than the leader. */
export function readAtNode(
  address: Address,
  read: { readonly key: Uint8Array; readonly timeoutMs: number },
  deps: LinksDeps,
): Promise<{ readonly record: KeyRecord | undefined; readonly revision: number }> {
  const dispatcher = new Dispatcher([address], deps);
  const { key, timeoutMs } = read;
  return new Promise((resolve, reject) => {
    dispatcher.start({
      target: { kind: "node", address },
      changes: false,
      timeoutMs,
      giveUpMs: deps.clock.nowMs() + timeoutMs,
      request: (id, timeoutMs) => ({
        kind: "get",
        id,
        timeoutMs,
        key,
        consistency: { level: "linearizable" },
      }),
      settle: ({ body, revision }) => {
        dispatcher.close();
        if (body.kind === "record") resolve({ record: body.record, revision });
        else reject(new Error(body.kind));
      },
      fail: (failure) => {
        dispatcher.close();
        reject(new KvdError(failure));
      },
    });
  });
}

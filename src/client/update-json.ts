import { hasCode } from "../core/base/errors.ts";
import { pause } from "../core/calls/pause.ts";
import { Deadline } from "./arguments/deadline.ts";
import { misuse, type Names, refuseUnfit } from "./arguments/misuse.ts";
import { backOffMs } from "./calls/call.ts";
import type { ClientSystem } from "./calls/links.ts";
import type { GetOptions, PutOptions, UpdateOptions } from "./options.ts";
import type { GetReply } from "./replies.ts";
import { json, jsonTextOf } from "./text.ts";

export type Update<Value> = (current: Value | undefined) => Value | PromiseLike<Value>;

interface UpdateSource {
  readonly client: {
    get(key: Uint8Array, options: GetOptions): Promise<GetReply>;
    put(key: Uint8Array, value: string, options: PutOptions): Promise<unknown>;
  };
  readonly seams: Pick<ClientSystem, "clock" | "timers" | "random">;
}

const NAMES: Names<UpdateOptions> = { timeoutMs: "timeout", signal: "signal", fence: true };

/** A compare-and-swap loop. It retries only conflicts, because a write that timed out may have been applied. */
export async function updateJson<Value>(
  { client, seams }: UpdateSource,
  key: Uint8Array,
  update: Update<Value>,
  options: UpdateOptions,
): Promise<Value> {
  refuseUnfit("option", options, NAMES);
  if (typeof update !== "function") throw misuse("updateJson takes a function that returns the new value");
  const deadline = new Deadline(options, seams);
  const expired = new Promise<void>((resolve) => deadline.signal.addEventListener("abort", () => resolve()));
  try {
    for (let attempt = 1; ; attempt++) {
      const item = { key, ...(await client.get(key, deadline.request)) };
      const updated = Promise.resolve(update(json<Value>(item)));
      await Promise.race([updated, expired]);
      deadline.check("the document was not updated");
      const value = await updated;
      const write = {
        ...options,
        ...deadline.request,
        ifRevision: item.record?.modRevision ?? 0,
        keepTtl: true,
      };
      try {
        await client.put(key, jsonTextOf(value, rejectLossy), write);
        return value;
      } catch (error) {
        if (!hasCode(error, "condition_failed")) throw error;
      }
      await pause(seams.timers, backOffMs(attempt, seams.random), deadline.signal);
      deadline.check("too many concurrent updates to the document");
    }
  } finally {
    deadline.end();
  }
}

function rejectLossy(_name: string, part: unknown): unknown {
  if (typeof part === "number" && !Number.isFinite(part)) throw new TypeError(`${part} would become null`);
  if (part instanceof Map || part instanceof Set || part instanceof Promise)
    throw new TypeError(`a ${part[Symbol.toStringTag]} would become {}; convert or await it`);
  return part;
}

import { countField, slotField } from "../fields.ts";
import type { ReplyBody } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";
import type { ReplyHead } from "./reply-fields.ts";

type HashBody = Extract<ReplyBody, { kind: "state-hash" }>;

export function hashBody(head: ReplyHead, body: HashBody): kvd.StateHashReply.$Properties {
  const { watermark, at, state, isScrubbing = false } = body;
  return { ...head, watermark, at, isScrubbing, known: state !== undefined, ...(state ?? {}) };
}

export function hashField(body: kvd.StateHashReply): HashBody {
  const state = { hash: countField(body.hash, "hash"), keys: countField(body.keys, "keys") };
  return {
    kind: "state-hash",
    watermark: slotField(body.watermark, "watermark"),
    at: slotField(body.at, "requested watermark"),
    state: body.known ? state : undefined,
    ...(body.isScrubbing && { isScrubbing: true }),
  };
}

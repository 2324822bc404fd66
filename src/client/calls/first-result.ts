import { hasCode } from "../../core/base/errors.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { ModifyOptions } from "../options.ts";

type ReplyOptions = Pick<ModifyOptions, "previous" | "value">;

/**
 * Sends a write under the id of an earlier attempt, and returns that attempt's result even if it asked for more, as
 * HTTP's routes do. The options that shape a reply are part of the payload, so the cluster recognizes a retry only if
 * they are equal. The id's deadline is fixed, so none of the variants can be executed a second time.
 */
export async function firstResult<
  Options extends ModifyOptions,
  Reply extends { readonly previous: unknown },
>(options: Options, send: (asked: Options) => Promise<Reply>): Promise<Reply> {
  const { previous, value, requestId } = options;
  // The caller may change its options meanwhile, and a variant must never be sent under another id.
  const own = ownCopy({ ...options, requestId });
  const variants: ReplyOptions[] = previous ? [] : [{ previous: true }];
  if (value === false) variants.push(...[...variants, {}].map((more) => ({ ...more, value: true })));
  let refusal: unknown;
  for (let more: ReplyOptions | undefined; ;) {
    try {
      const reply = await send(more === undefined ? options : { ...own, ...more });
      return {
        ...reply,
        ...(more?.previous && { previous: undefined }),
        ...(more?.value && { value: undefined }),
      };
    } catch (error) {
      // A caller that may not read the key cannot have asked for more.
      if (more !== undefined && hasCode(error, "forbidden")) throw refusal;
      refusal = error;
      more = variants.shift();
      if (more === undefined || !hasCode(error, "sequence_reused")) throw error;
    }
  }
}

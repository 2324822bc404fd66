import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { misuse, wholeNumber } from "../arguments/misuse.ts";
import { validateChangeOptions } from "../arguments/option-names.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { Caller } from "../calls/caller.ts";
import { LEADER } from "../calls/target.ts";
import type { CompactOptions } from "../options.ts";
import type { CompactReply } from "../replies.ts";

/**
 * The operation treats a future revision as the current one, and would discard all history. Revisions only rise, so a
 * read can rule that out.
 */
export async function compactHistory(
  caller: Caller,
  revision: number,
  given: CompactOptions,
): Promise<CompactReply> {
  validateChangeOptions(given, "compact");
  const options = ownCopy(given);
  if (wholeNumber(revision, "revision") > 0) {
    const current = await caller.ask(
      LEADER,
      { kind: "floor", consistency: LINEARIZABLE },
      requestOptionsOf(options),
    );
    if (revision > current.revision)
      throw misuse(
        `nothing was discarded, because revision ${revision} does not exist yet; the current one is ${current.revision}`,
      );
  }
  return caller.change(() => ({ kind: "compact", revision, ...(options.force && { force: true }) }), options);
}

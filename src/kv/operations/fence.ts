import { type Failure, failure } from "../../base/errors.ts";
import type { Fence } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";

/** Fails unless the lock's key is still the one that was created at the token. */
export function fenceFailure({ key, token }: Fence, draft: Draft): Failure | undefined {
  if (draft.get(key)?.createRevision === token) return undefined;
  const message = `the lock with token ${token} is not held any more; nothing was changed`;
  return failure("fenced", "not_applied", message);
}

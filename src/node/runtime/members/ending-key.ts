// The leader refuses a vote to a member that uses a former key. That refusal shares its code with others, and kvadm has to
// recognise it. So its writer and its reader are both here.

import { type Failure, failure } from "../../../core/base/errors.ts";

const MARK = "its present key";

export function endingKeyRefusal(name: string): Failure {
  const message =
    `${name} is not connected with ${MARK}, so the others would soon refuse it: ` +
    "restart it with its newest node file; after kvadm member rotate-key, wait half a minute";
  return failure("unsafe", "not_applied", message);
}

export function isEndingKeyRefusal({ message }: Failure): boolean {
  return message.includes(MARK);
}

import { type Conflict, ERROR_CODES, type Failure, type Outcome } from "../../base/errors.ts";
import {
  countField,
  isWord,
  malformed,
  positiveField,
  slotField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import { leaderHintField, NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type { Reply, ReplyBody } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";
import type { LeaderHint } from "../status-messages.ts";

// Fields common to all requests and replies, and the error reply.

const CONFLICTS: readonly Conflict["kind"][] = ["revision", "count"];
const OUTCOMES: readonly Outcome[] = ["not_applied", "unknown"];
const MESSAGE_CHARACTERS_MAX = 4096;

/** The first five fields of every reply. `null` is not written. */
export interface ReplyHead {
  readonly id: number;
  readonly applied: number;
  readonly revision: number;
  readonly servedBy: string;
  readonly leader: LeaderHint | null;
}

/** The decoded form of those fields. */
export type HeadRead = Omit<ReplyHead, "leader"> & {
  readonly leader?: kvd.LeaderHint.$Properties | null | undefined;
};

export function withHead(head: HeadRead, body: ReplyBody): Reply {
  return {
    id: countField(head.id, "id"),
    body,
    applied: slotField(head.applied, "applied"),
    revision: countField(head.revision, "revision"),
    leader: leaderHintField(head.leader),
    servedBy: textField(head.servedBy, NAME_CHARACTERS_MAX, "served by"),
  };
}

export function failureBody(head: ReplyHead, failure: Failure): kvd.FailureReply.$Properties {
  const { code, retryable, message, conflict, oldest = 0, repeated = false } = failure;
  const outcome = wordNumber(OUTCOMES, failure.outcome);
  if (conflict === undefined) return { ...head, code, outcome, retryable, message, oldest, repeated };
  const present = conflict.kind === "revision" ? conflict.revision : conflict.count;
  const kind = wordNumber(CONFLICTS, conflict.kind);
  return { ...head, code, outcome, retryable, message, repeated, conflict: kind, present };
}

export function failureField(body: kvd.FailureReply): Failure {
  const { code, retryable } = body;
  if (!isWord(ERROR_CODES, code)) return malformed("unknown error code");
  const outcome = wordField(OUTCOMES, body.outcome, "outcome");
  const message = textField(body.message, MESSAGE_CHARACTERS_MAX, "message");
  const oldest = body.oldest === 0 ? {} : { oldest: positiveField(body.oldest, "oldest revision") };
  const known = { code, outcome, retryable, message, ...conflictField(body), ...oldest };
  return body.repeated ? { ...known, repeated: true } : known;
}

function conflictField(body: kvd.FailureReply): { readonly conflict?: Conflict } {
  if (body.conflict === 0) return {};
  const kind = wordField(CONFLICTS, body.conflict, "conflict");
  const present = countField(body.present, "present");
  return { conflict: kind === "revision" ? { kind, revision: present } : { kind, count: present } };
}

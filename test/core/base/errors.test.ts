import t from "tap";
import { type ErrorCode, failure, isRetryable, KvdError } from "../../../src/core/base/errors.ts";

/** A new code fails to compile until it is listed here. */
const RETRYABLE: Readonly<Record<ErrorCode, boolean>> = {
  bad_request: false,
  too_large: false,
  bad_value: false,
  condition_failed: false,
  fenced: false,
  lease_not_found: false,
  lease_exists: false,
  principal_not_found: false,
  principal_exists: false,
  no_leader: true,
  not_leader: true,
  overloaded: true,
  no_space: true,
  timeout: true,
  lost_leadership: true,
  sequence_reused: false,
  acknowledged: false,
  expired: false,
  deadline_too_far: false,
  behind: true,
  foreign_cluster: false,
  compacted: false,
  result_too_large: false,
  forbidden: false,
  unavailable: true,
  unsafe: false,
  cross_shard: false,
  moved: true,
};

t.test("each error code declares whether it is retryable", async (t) => {
  for (const [code, expected] of Object.entries(RETRYABLE)) {
    t.equal(isRetryable(code as ErrorCode), expected, code);
  }
});

t.test("a failure has its code's retryability and the given outcome", async (t) => {
  t.strictSame(failure("timeout", "unknown", "no answer within 5s"), {
    code: "timeout",
    outcome: "unknown",
    retryable: true,
    message: "no answer within 5s",
  });
});

t.test("an error has its failure's message, and the request id for retrying a write", async (t) => {
  const refused = failure("no_leader", "not_applied", "nobody leads: try again");
  const error = new KvdError(refused, "00ff:7:1700000000000");
  t.equal(error.message, refused.message);
  t.equal(error.failure, refused);
  t.equal(error.requestId, "00ff:7:1700000000000");
  t.ok(error instanceof Error);
  t.equal(new KvdError(refused).requestId, undefined, "a read has none");
});

t.test("an unknown code fails an assertion", async (t) => {
  t.throws(() => isRetryable("surprise" as ErrorCode), { name: "AssertionError" });
});

import t from "tap";
import { ERROR_CODES, failure, KvdError } from "../../../src/core/base/errors.ts";
import { toEtcdError } from "../../../src/system/etcd-protocol/errors.ts";

t.test(
  "an unknown outcome is always a timeout, because other errors promise that nothing happened",
  async (t) => {
    const told = ERROR_CODES.map((code) => toEtcdError(new KvdError(failure(code, "unknown", "text"))));
    t.same(
      [...new Set(told.map(({ code, message }) => `${code} ${message}`))],
      ["Unavailable etcdserver: request timed out"],
    );
  },
);

t.test("a refusal gets etcd's text if etcd has one, and else keeps its own", async (t) => {
  t.match(toEtcdError(new KvdError(failure("forbidden", "not_applied", "why"))), {
    code: "PermissionDenied",
    message: "etcdserver: permission denied",
  });
  t.match(toEtcdError(new KvdError(failure("bad_request", "not_applied", "why"))), {
    code: "InvalidArgument",
    message: "kvd: why",
  });
});

t.test("an overloaded cluster answers with the code that Go's client retries", async (t) => {
  const refusal = toEtcdError(new KvdError(failure("overloaded", "not_applied", "busy")));
  t.match(refusal, { code: "Unavailable", message: /^kvd: busy$/ });
});

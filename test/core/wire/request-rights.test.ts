import t from "tap";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import type { Request } from "../../../src/core/wire/request-messages.ts";
import { forbiddenRequest } from "../../../src/core/wire/request-rights.ts";

t.test("the backup role may request metrics and members, but the read-write role may not", async (t) => {
  const requests: readonly Request[] = [
    { kind: "measure", id: 1 },
    { kind: "members", id: 1, timeoutMs: 1 },
  ];
  const principal = { id: "a", prefix: EMPTY_BYTES };
  for (const request of requests) {
    t.equal(forbiddenRequest({ ...principal, role: "backup" }, request), undefined);
    t.match(forbiddenRequest({ ...principal, role: "read-write" }, request), { code: "forbidden" });
  }
});

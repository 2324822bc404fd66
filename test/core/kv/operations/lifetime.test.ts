import t from "tap";
import { LEASE_KEYS_MAX } from "../../../../src/core/base/limits.ts";
import { Asker } from "../../../framework/fixtures/test-bench.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

t.test("a full lease accepts no more keys until one is removed", async (t) => {
  const asker = new Asker();
  const entry = (key: string) =>
    ({ key: text(key), value: text(""), lifetime: { kind: "lease", leaseId: 7 } }) as const;
  asker.ask({ kind: "lease-grant", leaseId: 7, ttlMs: 10_000 });
  for (let first = 0; first < LEASE_KEYS_MAX; first += 5_000)
    asker.ask({ kind: "put-all", entries: Array.from({ length: 5_000 }, (_, at) => entry(`${first + at}`)) });
  const put = () => asker.ask({ kind: "put", ...entry("more"), previous: false });
  t.match(put(), { failure: { code: "bad_value", message: /which is the limit/ } });
  t.equal(asker.bench.machine.keyCount, LEASE_KEYS_MAX);
  asker.ask({ kind: "delete", key: text("0"), previous: false });
  t.equal(put().kind, "result");
});

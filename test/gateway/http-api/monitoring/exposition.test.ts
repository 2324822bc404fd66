import t from "tap";
import { Durations } from "../../../../src/core/base/time-buckets.ts";
import { exposition, histogram } from "../../../../src/gateway/http-api/monitoring/exposition.ts";

t.test("a bucket counts the durations up to and with its bound", async (t) => {
  const durations = new Durations();
  for (const ms of [1, 1.5, 512, 513, 60_000]) durations.add(ms);
  const lines = (await exposition([histogram("wait_seconds", "waits", durations)])).split("\n");
  const buckets = { "0.0005": 0, "0.001": 1, "0.002": 2, "0.512": 3, "8.192": 4, "+Inf": 5 };
  for (const [bound, count] of Object.entries(buckets))
    t.ok(lines.includes(`wait_seconds_bucket{le="${bound}"} ${count}`), bound);
  t.same(lines.slice(-3), ["wait_seconds_sum 61.0275", "wait_seconds_count 5", ""]);
});

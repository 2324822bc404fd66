import t from "tap";
import { countOf, quantileMs } from "../../../../src/core/base/time-buckets.ts";
import { diskMetrics } from "../../../../src/node/runtime/health/disk-metrics.ts";
import { Measures, RecentTimes, Timings } from "../../../../src/node/runtime/metrics/measures.ts";

function measured() {
  const now = { ms: 1_000 };
  const measures = new Measures(
    {
      clock: { nowMs: () => now.ms, wallMs: () => 1_700_000_000_000 },
      machine: () => new Map([["process_rss_bytes", 3]]),
    },
    new Map([["history.age", "1h"]]),
  );
  return { measures, now };
}

t.test("a node reports its clock, metrics, settings and timings", async (t) => {
  const { measures, now } = measured();
  now.ms += 250;
  measures.answered("get", 1_240);
  measures.committed(3);
  const disk = diskMetrics({
    seen: { freeBytes: 5, totalBytes: 9, reserveBytes: 1 },
    freeBefore: (ageMs) => ({ freeBytes: 100 + ageMs, ageMs: ageMs - 1 }),
  });
  const { wallMs, figures: metrics, settings, timings } = measures.report(disk);
  t.equal(wallMs, 1_700_000_000_000);
  t.same(Object.fromEntries(metrics), {
    uptime_ms: 250,
    leaders_lately: 0,
    disk_free_bytes: 5,
    disk_total_bytes: 9,
    disk_reserve_bytes: 1,
    disk_free_hour_bytes: 3_600_100,
    disk_free_hour_age_ms: 3_599_999,
    disk_free_day_bytes: 86_400_100,
    disk_free_day_age_ms: 86_399_999,
    get_sum_ms: 10,
    log_commit_sum_ms: 3,
    process_rss_bytes: 3,
  });
  t.equal(settings.get("history.age"), "1h");
  t.same(
    [...timings].map(([name, counts]) => [name, countOf(counts)]),
    [
      ["get", 1],
      ["log_commit", 1],
      ["log_commit_lately", 1],
    ],
  );
});

t.test("changes of the leader are counted for ten minutes", async (t) => {
  const { measures, now } = measured();
  const lately = () => measures.report([]).figures.get("leaders_lately");
  measures.onLeader();
  now.ms += 300_000;
  measures.onLeader();
  t.equal(lately(), 2);
  now.ms += 300_000;
  t.equal(lately(), 1);
  for (let count = 0; count < 1_000; count++) measures.onLeader();
  t.equal(lately(), 64, "memory is bounded");
});

t.test("the start of a leadership is reported once there is a leader", async (t) => {
  const { measures, now } = measured();
  const age = () => measures.report([]).figures.get("leader_age_ms");
  t.equal(age(), undefined);
  measures.onLeader();
  now.ms += 86_400_000;
  t.equal(age(), 86_400_000);
  measures.onLeader();
  t.equal(age(), 0);
});

const MINUTE_MS = 60_000;

t.test("times are kept by name", async (t) => {
  const timings = new Timings();
  timings.add("get", 1);
  timings.add("get", 9);
  timings.add("mutate", 40);
  t.same([...timings.all.keys()], ["get", "mutate"]);
  t.equal(countOf(timings.all.get("get") ?? []), 2);
  t.ok((quantileMs(timings.all.get("mutate") ?? [], 1) ?? 0) >= 40);
});

t.test("recent metrics are dropped after five to ten minutes", async (t) => {
  const recent = new RecentTimes();
  const countAt = (minutes: number): number => countOf(recent.counts(minutes * MINUTE_MS));
  recent.add(100, 0);
  recent.add(100, 4 * MINUTE_MS);
  t.equal(countAt(4.9), 2);
  recent.add(1, 6 * MINUTE_MS);
  t.equal(countAt(9), 3);
  t.equal(countAt(11), 1, "the third is five minutes old");
  t.equal(countAt(40), 0);
});

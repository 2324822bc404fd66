import t from "tap";
import { bucketOf, TIME_BUCKETS } from "../../../src/core/base/time-buckets.ts";
import { VERSION } from "../../../src/core/base/version.ts";
import { defragmentMetrics } from "../../../src/core/wire/disk-metrics.ts";
import type { NodeMeasures, NodeStatus } from "../../../src/core/wire/status-messages.ts";
import { nodeFindings, statusWarnings } from "../../../src/tools/monitor/node-findings.ts";
import { polled } from "../../framework/fixtures/polled.ts";

const slot = (value: number) => value as NodeStatus["chosen"];
const SETTINGS = new Map([
  ["snapshot.slots", "1000"],
  ["tail.slots", "10000"],
]);

function found(measures: Partial<NodeMeasures>, status: Partial<NodeStatus> = {}) {
  const member = { measures: { settings: SETTINGS, ...measures }, status: { version: VERSION, ...status } };
  return polled([member]).flatMap((member) => nodeFindings(member));
}

function commits(quick: number, slow: number, slowMs: number): Partial<NodeMeasures> {
  const counts: number[] = new Array(TIME_BUCKETS).fill(0);
  counts[bucketOf(1)] = quick;
  counts[bucketOf(slowMs)] = slow;
  return { timings: new Map([["log_commit_lately", counts]]) };
}

const metrics = (of: Readonly<Record<string, number>>): Partial<NodeMeasures> => ({
  figures: new Map(Object.entries(of)),
});

t.test("an old snapshot is not reported while the next one is deliberately delayed", async (t) => {
  t.same(found(metrics({ snapshot_slot: 5_000, snapshot_paused: 1 }), { stateDurable: slot(30_000) }), []);
});

t.test("an etcd listener without TLS is a warning, unless it is on loopback", async (t) => {
  const listener = (reach: string) => ({
    settings: new Map(Object.entries({ "etcd.plain_http": "on", "etcd.listen": reach })),
  });
  t.match(found(listener("on for one address")), [
    { severity: "warning", evidence: /unencrypted connections/ },
  ]);
  t.same(found(listener("on for loopback")), []);
});

t.test("no problem is reported for a healthy node, or for one without metrics", async (t) => {
  const ample = { disk_free_bytes: 900, disk_reserve_bytes: 100, snapshot_slot: 50_000, loop_delay_ms: 20 };
  const even = { receive_buffer_bytes: 4, receive_buffer_wanted_bytes: 4 };
  const status = { chosen: slot(60_000), firstKept: slot(40_000), stateDurable: slot(59_000) };
  t.same(found({ ...metrics({ ...ample, ...even }), ...commits(1_000, 9, 200) }, status), []);
  t.same(found(commits(0, 19, 200)), [], "nineteen commits tell little");
  t.same(
    polled([{}]).map(({ status, ...rest }) => {
      const { measures: _, ...older } = status;
      return nodeFindings({ ...rest, status: older });
    }),
    [[]],
  );
});

t.test("each abnormal metric is reported with its evidence", async (t) => {
  const cases: readonly [Partial<NodeMeasures>, Partial<NodeStatus>, object][] = [
    [
      commits(100, 2, 90),
      {},
      { severity: "warning", evidence: /102 recent commits took 1.0 ms at p50 and \d\d+ ms at p99/ },
    ],
    [commits(100, 2, 30), {}, { severity: "advice" }],
    [
      metrics({ loop_delay_ms: 400, host_load: 7, host_processors: 2 }),
      {},
      { severity: "advice", evidence: "it recently stalled for 400 ms (load 7.0, 2 CPUs)" },
    ],
    [
      metrics({ receive_buffer_bytes: 212_992, receive_buffer_wanted_bytes: 4_194_304 }),
      {},
      {
        severity: "advice",
        evidence: /receive buffer is 208K, .* 4.0M/,
        remedy: /net.core.rmem_max=4194304/,
      },
    ],
    [
      metrics({ send_buffer_bytes: 1, send_buffer_wanted_bytes: 1_048_576 }),
      {},
      { severity: "advice", remedy: /net.core.wmem_max=1048576/ },
    ],
    [
      metrics({ disk_free_bytes: 150 * 2 ** 20, disk_reserve_bytes: 100 * 2 ** 20 }),
      {},
      { severity: "warning", evidence: /150M are free on its disk; at 100M/ },
    ],
    [
      metrics({ snapshot_slot: 5_000 }),
      { stateDurable: slot(30_000) },
      { severity: "advice", evidence: "its last snapshot is 25000 slots old, 25 periods of 1000" },
    ],
    [
      { figures: new Map([["snapshot_slot", 50_000]]) },
      { chosen: slot(50_000), stateDurable: slot(50_000), firstKept: slot(10_000), logBytes: 2 ** 20 },
      { severity: "advice", evidence: /retains 40000 chosen slots \(1.0M\)/ },
    ],
  ];
  for (const [measures, status, expected] of cases) {
    const findings = found(measures, status);
    t.equal(findings.length, 1, JSON.stringify(expected));
    t.match(findings[0], { subject: "n1", ...expected });
  }
});

const GIB = 2 ** 30;
const HOUR_MS = 3_600_000;

/** A disk with `free` GiB now, and earlier samples in GiB and hours. */
function disk(free: number, hour: readonly [number, number], day: readonly [number, number]) {
  return metrics({
    disk_free_bytes: free * GIB,
    disk_reserve_bytes: GIB / 4,
    disk_free_hour_bytes: hour[0] * GIB,
    disk_free_hour_age_ms: hour[1] * HOUR_MS,
    disk_free_day_bytes: day[0] * GIB,
    disk_free_day_age_ms: day[1] * HOUR_MS,
  });
}

t.test("a filling disk is reported with the time until it is full", async (t) => {
  t.match(found(disk(10.25, [10.25, 1], [15.25, 24])), [
    {
      severity: "warning",
      subject: "n1",
      evidence: "within 24 hours its free disk space fell from 15G to 10G",
      consequence: /reserve of 256M in 2 days, and then refuses writes/,
      remedy: /kvadm top/,
    },
  ]);
  t.match(found(disk(10.25, [11.25, 1], [11.25, 24])), [
    { severity: "warning", evidence: /^within 60 minutes/, consequence: / in 10 hours,/ },
  ]);
  t.match(found(disk(0.5, [1.5, 1], [1.5, 24])), [{ severity: "warning", consequence: / in 15 minutes,/ }]);
  t.match(found(disk(50.25, [50.25, 1], [55.25, 24])), [{ severity: "advice", consequence: / in 10 days,/ }]);
});

t.test("a disk that fills slowly or not at all is not reported", async (t) => {
  t.same(found(disk(10, [10, 1], [10, 24])), [], "nothing changes");
  t.same(found(disk(10, [8, 1], [9, 24])), [], "there is more than before");
  t.same(found(disk(100, [101, 1], [101, 24])), [], "the hour could tell of a day, and the day of 24");
  t.same(found(disk(10, [11, 0.1], [11, 0.1])), [], "six minutes tell nothing");
  t.same(found(disk(0.2, [1, 1], [1, 24])), [], "below its reserve the node says so by itself");
});

t.test("a client certificate in use is reported with its name, 30 days before it expires", async (t) => {
  const evidence = (days: number) =>
    found({ wallMs: 0, ...metrics({ "client_expiry_ms:api": days * 86_400_000 }) }).map(
      (one) => one.evidence,
    );
  t.same(evidence(31), []);
  t.same(evidence(5), ['the certificate of its client "api" expires in 5 days']);
});

t.test("certificate expiry is reported 30 days ahead for a node, and 90 days for its CA", async (t) => {
  const dayMs = 24 * 3_600_000;
  const evidence = (nodeDays: number, authorityDays: number) =>
    found({
      wallMs: 100 * dayMs,
      ...metrics({
        certificate_expiry_ms: (100 + nodeDays) * dayMs,
        authority_expiry_ms: (100 + authorityDays) * dayMs,
      }),
    }).map((finding) => `${finding.severity}: ${finding.evidence}`);
  t.same(evidence(31, 91), []);
  t.same(evidence(29, 91), ["warning: its certificate expires in 29 days"]);
  t.same(evidence(-3, 89), [
    "warning: its certificate expired 3 days ago",
    "warning: its CA certificate expires in 89 days",
  ]);
});

t.test("a largely unused directory gets advice, or a warning if the node cannot defragment it", async (t) => {
  const sizes = { disk_files_bytes: 4 * GIB, disk_unused_bytes: 3 * GIB };
  t.same(found(metrics({ ...sizes, disk_unused_bytes: GIB })), []);
  t.match(found(metrics(sizes)), [{ severity: "advice", evidence: /^3.0G of the 4.0G/, remedy: /compact/ }]);
  t.match(
    found(
      metrics({
        ...sizes,
        ...Object.fromEntries(
          defragmentMetrics({
            phase: "idle",
            copiedBytes: 0,
            totalBytes: 0,
            neededBytes: GIB,
            isDamaged: false,
            isLimited: false,
          }),
        ),
      }),
    ),
    [{ severity: "warning", consequence: /1.0G/ }],
  );
});

t.test("a disk that is too small for a copy of the state is a warning", async (t) => {
  const withFree = (bytes: number) =>
    found(metrics({ disk_available_bytes: bytes, disk_reserve_bytes: GIB }), { stateBytes: 5 * GIB });
  t.same(withFree(6 * GIB), []);
  t.match(withFree(5 * GIB), [{ severity: "warning", evidence: /needs 6.0G, and 5.0G are free/ }]);
});

t.test(
  "status warns of the previous CA in its last 90 days, and of a client certificate in use",
  async (t) => {
    const warnings = (name: string, days: number) =>
      statusWarnings(
        polled([
          {
            status: { version: VERSION },
            measures: { wallMs: 0, figures: new Map([[name, days * 86_400_000]]) },
          },
        ]),
      );
    t.match(warnings("previous_authority_expiry_ms", 50), [
      "n1: the previous CA certificate expires in 50 days",
    ]);
    for (const days of [91, -1]) t.same(warnings("previous_authority_expiry_ms", days), []);
    t.match(warnings("client_expiry_ms:api", 5), ['its client "api" expires in 5 days']);
  },
);

import t from "tap";
import type { PeerStatus } from "../../../../src/core/wire/status-messages.ts";
import { RoundTrips } from "../../../../src/gateway/etcd/metrics/member-metrics.ts";

t.test("a round trip is sampled only after a new acknowledgement", async (t) => {
  const trips = new RoundTrips();
  for (const [acked, rttMs] of [
    [1, 200],
    [1, 200],
    [2, 30],
  ])
    trips.sample([{ name: "n2", rttMs, path: { acked } } as PeerStatus]);
  t.equal(trips.to("n2").sumMs, 230);
});

import t from "tap";
import { RoundTrips } from "../../../src/etcd/metrics/member-metrics.ts";
import type { PeerStatus } from "../../../src/wire/status-messages.ts";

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

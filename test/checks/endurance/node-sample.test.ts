import t from "tap";
import { metricIn } from "./node-sample.ts";

t.test("metrics are found by their whole name", async (t) => {
  const text = '# HELP kvd_keys keys\nkvd_keys_more 3\nkvd_keys 12\nkvd_peer_up{peer="n2"} 1\n';
  t.equal(metricIn(text, "kvd_keys"), 12);
  t.ok(Number.isNaN(metricIn(text, "kvd_key")));
});

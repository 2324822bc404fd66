import t from "tap";
import { refusedClientLog } from "../../../src/gateway/process/refused-clients.ts";

t.test("refused clients are logged under a rate limit, and a noisy one hides no other", async (t) => {
  let nowMs = 0;
  const lines: unknown[] = [];
  const refuse = refusedClientLog("etcd", { nowMs: () => nowMs }, (...line) => lines.push(line));
  for (let count = 0; count < 3; count++) refuse("10.0.0.1", "expired");
  t.strictSame(lines, [["warning", "etcd_client_refused", { address: "10.0.0.1", reason: "expired" }]]);
  for (let count = 0; count < 500; count++) refuse("10.0.0.1", `reason ${count}`);
  refuse("10.0.0.2", "expired");
  t.match(lines.slice(10), [["warning", "etcd_client_refused", { address: "10.0.0.2", unlogged: 491 }]]);
  for (let count = 0; count < 250; count++) refuse(`10.0.1.${count}`, "expired");
  t.equal(lines.length, 100);
  nowMs = 60_000;
  refuse("10.0.0.1", "expired");
  t.equal(lines.length, 101);
});

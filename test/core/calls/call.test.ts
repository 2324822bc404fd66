import t from "tap";
import { failure } from "../../../src/core/base/errors.ts";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { type CallRecord, timeUp } from "../../../src/core/calls/call.ts";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";

t.test("without a quorum, errors name the cause and the next step", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  await cluster.ended(admin.put("k", "1"));
  for (const index of [1, 2]) cluster.kill(index);
  await cluster.runFor(8_000);
  const requests = [admin.get("k"), admin.put("k", "2"), admin.operator.members()];
  for (const text of await cluster.ended(Promise.all(requests.map((one) => one.then(String, String))))) {
    t.match(text, /majority.*kvadm doctor/);
    t.notMatch(text, /ask the leader|try again|\(within/);
  }
});

t.test("other causes are not blamed on the quorum", async (t) => {
  for (const lastFailure of [
    failure("overloaded", "not_applied", "too many requests; try again"),
    failure("no_leader", "not_applied", "the cluster is not bootstrapped yet"),
  ]) {
    const call = { group: ROOT_GROUP, options: { timeoutMs: 5 }, lastFailure } as CallRecord;
    t.equal(timeUp(call, "", false).message, `${lastFailure.message} (gave up after 5 ms)`);
  }
});

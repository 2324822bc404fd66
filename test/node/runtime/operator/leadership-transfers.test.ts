import t from "tap";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("a leader does not hand over to a learner or a stranger", async (t) => {
  const { client, ended, leader } = virtualCluster(3);
  const step = {
    kind: "add",
    name: "spare",
    address: { host: "10.9.9.9", port: 7400 },
    vote: false,
  } as const;
  await ended(client.operator.changeMembers({ epoch: 0, step }));
  const before = leader();
  await t.rejects(ended(client.operator.handOver("spare")), /spare is a learner: only a voter/);
  await t.rejects(ended(client.operator.handOver("nobody")), /no member is named nobody/);
  t.ok(leader() === before);
});

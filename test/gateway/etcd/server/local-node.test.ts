import t from "tap";
import { LocalNode } from "../../../../src/gateway/etcd/server/local-node.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";

t.test("the etcd listener's table of principals ages while the machine is suspended", async (t) => {
  let wallMs = 0;
  const view = { status: { id: 1, clusterId: new Uint8Array(32) as Uint8Array }, principalsAgeMs: 10 };
  const node = new LocalNode(async () => view as NodeView, { nowMs: () => 0, wallMs: () => wallMs });
  await node.look();
  wallMs += 60_000;
  t.equal(node.principals().ageMs, 60_010);
  await node.look();
  t.equal(node.principals().ageMs, 10);
});

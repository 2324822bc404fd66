import t from "tap";
import { LocalNode } from "../../../../src/gateway/etcd/server/local-node.ts";
import { maintenanceService } from "../../../../src/gateway/etcd/server/member-services.ts";
import type { EtcdCall } from "../../../../src/gateway/etcd/services/service.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";

t.test("a member that its disk has left behind defragments without a current read", async (t) => {
  for (const isLeftBehind of [false, true]) {
    const status = { id: 1, clusterId: new Uint8Array(32), ballot: "2.1", role: "follower", leader: "n2" };
    const view = { status, isLeftBehind } as unknown as NodeView;
    const node = new LocalNode(async () => view, { nowMs: () => 0, wallMs: () => 0 });
    const asked: string[] = [];
    const port = {
      with: () => port,
      async read({ kind }: { kind: string }) {
        asked.push(kind);
        return { status, floor: 0, compacted: 0 };
      },
    };
    const service = maintenanceService(node, "3.5.30", async () => view.status);
    await service.Defragment({}, { port, header: () => ({}) } as unknown as EtcdCall);
    t.same(asked, [...(isLeftBehind ? [] : ["floor"]), "shorten-log", "status"]);
  }
});

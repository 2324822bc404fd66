import t from "tap";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { until } from "../framework/until.ts";

async function listedUrls(url = ""): Promise<readonly string[]> {
  const etcd = new GrpcClient(url);
  const answer = await etcd.call("Cluster.MemberList", {}).catch(() => undefined);
  etcd.close();
  return answer?.members.flatMap(({ clientURLs }) => clientURLs) ?? [];
}

t.test("a member that is down is listed with its URL", { timeout: 300_000 }, async (t) => {
  const { cluster } = await ownEtcdApi(t, { nodes: 3 });
  const listsAll = (index: number) =>
    until(`n${index + 1} lists all etcd listeners`, async () => {
      const urls = cluster.etcdUrls();
      return (await listedUrls(urls[index])).join() === urls.join();
    });
  await cluster.kill("n3");
  await cluster.join("n4");
  await t.resolves(listsAll(3), "by a member that has never met it");
  for (const name of ["n1", "n2", "n4"]) await cluster.kill(name);
  cluster.start("n1");
  await t.resolves(listsAll(0), "by a member that has restarted alone");
});

import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import type { Lookup } from "../../../../src/core/base/seams.ts";
import { HostNames } from "../../../../src/core/transport/host-names.ts";
import { genesisOf } from "../../../../src/lab/world/member.ts";
import { PeerRoute } from "../../../../src/node/runtime/members/peer-route.ts";
import { n } from "../../../framework/fixtures/paxos.ts";
import { credentialsOf, KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

const [A, B, C] = ["10.0.9.1", "10.0.9.2", "10.0.9.3"] as const;
const seen = (ip: string, startCount: number) => ({ node: n(2), ip, startCount });
const routeWith = (found: readonly string[]) =>
  new PeerRoute(new HostNames((host, done) => done(host.endsWith(".test") ? [...found] : [host])));

function failedAttempts(route: PeerRoute, length: number, host = "n2.test") {
  return Array.from({ length }, () => {
    const at = route.next({ host, port: 7400 });
    route.onFailed();
    return at?.host;
  });
}

t.test("a learned address comes first, and displaces none of the name's", async (t) => {
  const route = routeWith([A, B]);
  route.onLinked(seen(C, 1));
  t.same(failedAttempts(route, 4), [C, B, A, C]);
});

t.test("a failed attempt resolves the name again", async (t) => {
  const found: string[] = [A];
  const route = routeWith(found);
  route.next({ host: "n2.test", port: 7400 });
  found[0] = B;
  t.same(failedAttempts(route, 2), [A, B]);
});

t.test("repeated, outdated and malformed reports change nothing", async (t) => {
  const route = routeWith([]);
  route.onLinked(seen(A, 1));
  route.onReported(seen(B, 2));
  t.same([route.hasNews, failedAttempts(route, 2)], [true, [B, B]]);
  for (const report of [seen(B, 2), seen(A, 1), seen("other.test", 3)]) route.onReported(report);
  t.same([route.hasNews, failedAttempts(route, 2)], [false, [B, B]]);
});

t.test("an operator's IP address or new host name overrides what was learned", async (t) => {
  const [fixed, renamed] = [routeWith([]), routeWith([A])];
  failedAttempts(renamed, 1);
  for (const route of [fixed, renamed]) route.onLinked(seen(C, 1));
  t.same(failedAttempts(fixed, 2, B), [B, B]);
  t.same(failedAttempts(renamed, 2, "new.test"), [A, A]);
});

for (const dns of ["stale", "missing"])
  t.test(`two members with new addresses and ${dns} DNS records survive the third`, async (t) => {
    const records = new Map(genesisOf(3, false).members.map(({ name, address }) => [name, [address.host]]));
    const lookup: Lookup = (host, done) => done(records.get(host) ?? [host]);
    const cluster = new KeyedCluster({}, { lookup });
    await cluster.ended(cluster.admin.put("k", "1"));
    if (dns === "missing") for (const name of [...records.keys()].slice(1)) records.set(name, []);
    const endpoints = cluster.endpoints.map(({ port }, index) => ({ host: `10.0.9.${index}`, port }));
    for (const index of [2, 1]) {
      cluster.kill(index);
      cluster.start(index, endpoints[index]?.host);
      await cluster.runFor(2_000);
    }
    cluster.kill(0);
    const system = { ...cluster.seams(), credentials: credentialsOf(cluster.adminToken) };
    const client = new Client({ endpoints: endpoints.slice(1), timeoutMs: 20_000 }, system);
    t.equal(await cluster.codeOf(client.put("k", "2")), "done");
  });

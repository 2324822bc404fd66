import t from "tap";
import { slot } from "../../../../src/core/base/ids.ts";
import { healthRoutes } from "../../../../src/gateway/http-api/monitoring/health-routes.ts";
import { clusterFacts, type World } from "../../../framework/fixtures/cluster-facts.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("a node is ready when it answers, knows a leader and reads are served", async (t) => {
  const { ask, world } = simulatedGateway(t);
  t.equal(healthRoutes({ version: "", node: "", address: { host: "127.0.0.1", port: 1 } }).length, 6);
  t.match(await ask("GET /livez"), { status: 200, text: "ok\n" });
  t.match(await ask("GET /readyz"), { status: 200, text: "ok\n" });
  t.match(await ask("GET /readyz?verbose"), {
    text: "[+] node ok\n[+] leader ok\n[+] read ok\n[+] peers ok\nready\n",
  });
  t.match(await ask("GET /version"), { json: { version: "0.0.0", api: "v1", node: "n2" } });
  t.match(await ask("HEAD /livez"), { status: 200 });
  world.leader = undefined;
  t.match(await ask("GET /readyz"), { status: 503, text: /\[-\] leader: .*\n(?:.*\n)*not ready\n$/ });
  t.match(await ask("GET /readyz?exclude=leader"), { status: 200 });
  t.match(await ask("GET /readyz?exclude=nothing"), { status: 400 });
});

/** The gateway of n2, which has no link to n3. */
function withoutLink(test: Parameters<typeof simulatedGateway>[0]) {
  const { ask, nodes } = simulatedGateway(test);
  return (line: string, world: World, uptimeMs = 0) => {
    for (const node of nodes)
      node.statusChanges = {
        applied: slot(1_000),
        voters: ["n1", "n2", "n3"],
        peers: [{ name: "n3", up: false, rttMs: 0, loss: 0 }],
        measures: {
          wallMs: 0,
          figures: new Map([["uptime_ms", uptimeMs]]),
          settings: new Map(),
          timings: new Map(),
        },
        health: clusterFacts(3, world),
      };
    return ask(line);
  };
}

const SPLIT: World = { n2: { reaches: ["n1"] }, n3: "unreported" };

t.test("only a node that has just started waits for its links, and only to running voters", async (t) => {
  const ask = withoutLink(t);
  t.match(await ask("GET /readyz", SPLIT), {
    status: 503,
    text: "[-] peers: the link between n2 and n3 is down",
  });
  t.match(await ask("GET /readyz", { n3: "down" }), { status: 200 });
  t.match(await ask("GET /readyz", SPLIT), { status: 200 }, "it has been ready before");
  t.match(await withoutLink(t)("GET /readyz", SPLIT, 121_000), { status: 200 });
});

t.test("a node measures its lag against the leader's report, and exports none without one", async (t) => {
  const ask = withoutLink(t);
  const lagIn = async (world: World) =>
    /^kvd_replication_lag_slots (\d+)/m.exec((await ask("GET /metrics", world)).text)?.[1];
  const applied = Number(/^kvd_applied_slot (\d+)/m.exec((await ask("GET /metrics", {})).text)?.[1]);
  t.equal(await lagIn({ n1: { replica: { chosen: applied + 700 } } }), "700");
  t.equal(await lagIn({ n1: { replica: { chosen: applied - 1 } } }), "0");
  t.equal(await lagIn({ n1: "down" }), undefined);
});

t.test("the probe and the metrics show the verdict", async (t) => {
  const ask = withoutLink(t);
  t.match(await ask("GET /ok-to-stop", {}), { status: 200 });
  t.match(await ask("GET /ok-to-stop", { n3: "down" }), { status: 503, text: "n3 does not answer" });
  t.match((await ask("GET /metrics", {})).text, "kvd_health_tolerated_failures 1");
  t.match(
    (await ask("GET /metrics", { n2: { reaches: ["n3"] } })).text,
    'kvd_health_read_failure{cause="cut_off",role="voter"} 1',
  );
});

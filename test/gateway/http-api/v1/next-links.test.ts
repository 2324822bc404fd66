import t from "tap";
import { simulatedGateway } from "../simulated-gateway.ts";

const READ = "consistency=stale&max_staleness=1m&timeout=30s";

for (const path of ["/v1/kv", "/v1/kv/a/history", "/v1/leases"])
  t.test(`the next link of ${path} keeps the read parameters`, async (t) => {
    const { ask } = simulatedGateway(t);
    for (const key of ["a", "a", "b"]) {
      await ask(`PUT /v1/kv/${key}`, { body: "x" });
      await ask("POST /v1/leases", { body: '{"ttl":"30s"}' });
    }
    const next = `${(await ask(`GET ${path}?limit=1&${READ}`)).json["next"]}`;
    t.match(next, READ);
    t.match(await ask(`GET ${next}`), { status: 200 });
    if (path !== "/v1/kv") t.match(await ask(`GET ${next}&${READ}`), { status: 200 }, "they may be appended");
  });

t.test("a stale history continues only at a replica that has the changes", async (t) => {
  const { ask } = simulatedGateway(t);
  for (const body of ["1", "2", "3"]) await ask("PUT /v1/kv/a", { body });
  t.match((await ask("GET /v1/kv/a/history?limit=1&consistency=stale&min_revision=1")).json, {
    next: "/v1/kv/a/history?limit=1&before=3&consistency=stale&min_revision=3",
  });
});

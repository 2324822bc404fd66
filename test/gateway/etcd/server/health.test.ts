import t from "tap";
import { type HealthCheck, probe } from "../../../../src/gateway/etcd/server/health.ts";

async function answer(url: string, failing?: HealthCheck): Promise<string | undefined> {
  const [path = "", query = ""] = url.split("?");
  const found = await probe(path, query, async (check) => (check === failing ? "why" : undefined));
  return found && `${found.isHealthy} ${found.body}`;
}

t.test("the probes have etcd's paths and bodies", async (t) => {
  for (const url of ["/livez", "/readyz", "/readyz/data_corruption", "/readyz/non_learner"])
    t.equal(await answer(url, "space"), "true ok\n", url);
  t.equal(await answer("/livez?verbose", "linearizable_read"), "true [+]serializable_read ok\nok\n");
  t.match(
    await answer("/readyz", "non_learner"),
    /^false \[\+\]data_corruption ok\n.*\[-\]non_learner failed: why\n\n$/s,
  );
  t.equal(await answer("/readyz?exclude=non_learner", "non_learner"), "true ok\n");
  t.equal(await answer("/livez/non_learner"), undefined);
  t.equal(await answer("/health", "space"), 'false {"health":"false","reason":"why"}');
  t.equal(
    await answer("/health?serializable=true", "linearizable_read"),
    'true {"health":"true","reason":""}',
  );
});

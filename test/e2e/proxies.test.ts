import { readFileSync } from "node:fs";
import type { BrowserContext } from "playwright-core";
import t, { type Test } from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { openBrowser } from "../framework/processes/browser.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { until } from "../framework/until.ts";
import { skipWithout, startBehindProxies, startProxy } from "./proxy.ts";

const skip = skipWithout("nginx", "haproxy");
const browser = skip ? undefined : await openBrowser();
t.teardown(() => browser?.close());

/** A browser profile that trusts any certificate, because the admin's stands in for that of a site. */
async function openProfile(t: Test, extraHTTPHeaders = {}): Promise<BrowserContext> {
  const profile = await browser!.newContext({ ignoreHTTPSErrors: true, extraHTTPHeaders });
  t.teardown(() => profile.close());
  return profile;
}

/** A page of this origin, with an EventSource for each path. */
async function listen(profile: BrowserContext, origin: string, ...paths: string[]) {
  const page = await profile.newPage();
  await until(`${origin} is ready`, async () => (await page.goto(`${origin}/readyz`))?.ok());
  await page.evaluate(`var got = [], sources = ${JSON.stringify(paths)}.map((path) => new EventSource(path));
    for (const source of sources)
      for (const type of ["progress", "put", "holder", "reset", "error"])
        source.addEventListener(type, ({ data = "{}" }) => got.push({ ...JSON.parse(data), type, url: source.url }));`);
  const events = (type: string, path = "") =>
    page.evaluate<{ readonly value?: string }[]>(
      `got.filter(({ type, url }) => type === "${type}" && url.includes("${path}"))`,
    );
  const has = (type: string, path = "") =>
    until(`${origin} has sent a ${type} event`, async () => {
      if (await page.evaluate("sources.some(({ readyState }) => readyState === EventSource.CLOSED)"))
        throw new Error(`an EventSource of ${origin} has given up`);
      return (await events(type, path)).length > 0;
    });
  return { has, events, forget: () => page.evaluate("got.length = 0") };
}

t.test("the API works behind proxies with their default settings", { skip }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, hasHttp: true });
  const node = new URL(cluster.urls()[0] ?? "").host;
  const client = await cluster.client();
  const nginx = await startProxy(
    t,
    "nginx",
    (address) =>
      `upstream kvd { server ${node}; } server { listen ${address}; location / { proxy_pass http://kvd; } }`,
  );
  const checks = ["", "/readyz", "GET /readyz"];
  const haproxy = await startProxy(t, "haproxy", (address) =>
    [
      "defaults\n  mode http\n  timeout connect 5s\n  timeout client 50s\n  timeout server 50s",
      `frontend all\n  bind ${address}\n  stats uri /stats\n  default_backend plain`,
      // A busy node can miss such frequent checks, so requests do not depend on them.
      `backend plain\n  server n1 ${node}`,
      ...checks.map(
        (check, at) => `backend kvd${at}\n  option httpchk ${check}\n  server n1 ${node} check inter 200`,
      ),
    ].join("\n"),
  );
  const results = await until("HAProxy has checked the node", async () => {
    const found = (await (await fetch(`http://${haproxy}/stats;csv`)).text()).match(/L7(?:OK|STS),\d+/g);
    return found?.length === checks.length && found;
  });
  t.strictSame(results, ["L7OK,200", "L7OK,200", "L7OK,200"], "each form of httpchk passes");

  const profile = await openProfile(t);
  for (const proxy of [nginx, haproxy]) {
    const page = await listen(profile, `http://${proxy}`, "/v1/watch?key=live");
    await page.has("progress");
    await fetch(`http://${proxy}/v1/kv/live`, { method: "PUT", body: "1" });
    await page.has("put");
  }

  // More than the socket buffers hold, so that an export cannot end before it is read.
  const count = 40;
  for (let at = 0; at < count; at++) await client.put(`big/${at}`, "x".repeat(1_000_000));
  const exports = (limit: number) =>
    Promise.all(
      [nginx, haproxy].map((proxy) =>
        fetch(`http://${proxy}/v1/kv?prefix=big/&limit=${limit}`, {
          headers: { accept: "application/x-ndjson" },
        }),
      ),
    );
  for (const whole of await exports(3)) t.equal((await whole.text()).trimEnd().split("\n").length, 3);
  const begun = await exports(count);
  t.match(begun, [{ status: 200 }, { status: 200 }]);
  for (const gateway of cluster.pids().flatMap(childrenOf)) process.kill(gateway, "SIGKILL");
  for (const cut of begun)
    await t.rejects(cut.text(), `an export through ${cut.url} fails when the node crashes`);
});

t.test(
  "an EventSource outlasts an outage, directly and behind the manual's configurations",
  { skip },
  async (t) => {
    const { cluster, nodes, fromManual } = await startBehindProxies(t, 2);
    const hosts = [nodes[0], await fromManual("nginx"), await fromManual("haproxy")];
    const authorization = `Bearer ${readFileSync(cluster.keyFile ?? "", "utf8").trim()}`;
    const profile = await openProfile(t, { authorization });
    const paths = ["/v1/watch", "/v1/locks/job"];
    const pages = await Promise.all(hosts.map((host) => listen(profile, `https://${host}`, ...paths)));
    const client = await cluster.client({ timeoutMs: 60_000 });
    for (const page of pages) await Promise.all([page.has("progress"), page.has("holder")]);
    await client.put("a", "before");
    for (const page of pages) await page.has("put");

    const byDefault = await startProxy(
      t,
      "nginx",
      (address) => `server { listen ${address}; location / { proxy_pass https://${nodes[0]}; } }`,
    );
    const lines = (path: string) =>
      fetch(`http://${byDefault}${path}`, { headers: { authorization, accept: "application/x-ndjson" } });
    t.match(await (await lines("/v1/kv")).text(), /^\{"key":"a".*\}\n$/);
    const cut = (await lines("/v1/watch")).text();
    await Promise.all([
      t.rejects(cut, "by default, nginx also notices a cut over TLS"),
      cluster.stop("n1"),
      cluster.stop("n2"),
    ]);
    for (const page of pages) await page.forget();
    for (const page of pages) for (const path of paths) await page.has("error", path);
    cluster.start("n1");
    // Without a leader, the node cannot verify the token.
    for (const path of paths) await pages[0]?.has("reset", path);
    cluster.start("n2");
    await client.put("a", "after");
    for (const page of pages) {
      await Promise.all([page.has("put"), page.has("holder")]);
      t.match(await page.events("put"), [{ value: "after" }]);
    }
  },
);

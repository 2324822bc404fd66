import { writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import t from "tap";
import { Authority } from "../../src/system/certificates/authority.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { readState, writeState } from "../../src/tools/dev/state-file.ts";
import { startCluster, TestCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test(
  "a cluster in which one node serves HTTPS, under a name of its own",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    let cluster = await startCluster(t, { dir, isEncrypted: true, hasHttp: true });
    const [port, ...spare] = await freePorts(3);
    const kvadm = cluster.kvadmLine;
    const add = (at: number) =>
      kvadm(`member add new${at} 127.0.0.1:${spare[at]} --out ${dir}/new${at}.node --timeout 60s`);
    const authority = Authority.read(join(dir, "secrets"));
    const readyz = () =>
      new Promise((resolve) =>
        get(
          `https://127.0.0.1:${port}/readyz`,
          { ca: `${authority.certificate}`, agent: false },
          (response) => resolve(response.resume().statusCode),
        ).on("error", resolve),
      );
    const isReady = async () => (await kvadm("is-ready n1")).status === 0 && (await readyz()) === 200;
    t.notMatch((await add(0)).stderr, /HTTPS/);
    await kvadm("member remove new0 --timeout 60s");
    // kvd treats this form of the loopback address as a network address.
    const http = `[::ffff:7f00:1]:${port}`;
    writeState(
      dir,
      (readState(dir) ?? []).map((one) => (one.id === "n1" ? { ...one, http } : one)),
    );
    cluster = new TestCluster(t, dir, ["--tls-required-hosts", "kv.example"]);
    await cluster.restart("n1");
    await until("the name is missed", async () =>
      /not valid for kv.example/.test((await kvadm("status -o json")).stdout),
    );
    t.same([(await kvadm("is-ready n1")).status, await readyz()], [1, 503]);
    await until("health is critical", async () =>
      /critical +no member serves the HTTP/.test((await kvadm("health")).stdout),
    );
    writeFileSync(join(dir, "n1/tls.pem"), await authority.forNode("n1", ["kv.example"]));
    await until("n1 is ready", isReady);

    t.has(await kvadm("ok-to-stop n2 --wait 60s"), { status: 0, stderr: "" });
    for (const flags of ["--wait 60s", "--wait 60s --reserve 1m"])
      t.match(await kvadm(`ok-to-stop n1 ${flags}`), {
        status: 0,
        stdout: /^yes/,
        stderr: /warning: the HTTP API/,
      });
    t.match(await add(1), {
      status: 0,
      stderr: /new1 does not inherit the HTTPS listener of n1,.*http.listen/,
    });
    t.match(await kvadm("cert renew new1 --timeout 5s"), {
      status: 1,
      stderr: /new1: .*that it is running and reachable/,
    });
  },
);

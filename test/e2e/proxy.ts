import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { CHROMIUM } from "../framework/processes/browser.ts";
import { endChild, startChild } from "../framework/processes/processes.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

type Proxy = "nginx" | "haproxy";

/** Debian has both in /usr/sbin. */
const env = { ...process.env, PATH: `${process.env["PATH"]}:/usr/sbin` };

/** The reason to skip a test that needs these proxies and Chromium, or false. */
export function skipWithout(...proxies: readonly Proxy[]): string | false {
  const missing = [
    ...proxies.filter((name) => spawnSync(name, ["-v"], { env }).status !== 0),
    ...(CHROMIUM ? [] : ["chromium"]),
  ];
  return missing.length > 0 && `not installed: ${missing.join(", ")}`;
}

/** Starts a proxy on a free port of loopback, and returns that address. */
export async function startProxy(
  t: Test,
  proxy: Proxy,
  configure: (address: string) => string,
): Promise<string> {
  const directory = tempDirectory(t);
  const [port = 0] = await freePorts(1, "tcp");
  const address = `127.0.0.1:${port}`;
  const file = join(directory, "proxy.conf");
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (kind) => `${kind}_temp_path ${directory}/${kind};`,
  );
  const nginx = `daemon off; master_process off; pid ${directory}/pid; events {} http { access_log off; ${paths.join(" ")}`;
  writeFileSync(
    file,
    proxy === "nginx" ? `${nginx}\n${configure(address)}}` : `global\n  maxconn 100\n${configure(address)}\n`,
  );
  const flags = proxy === "nginx" ? ["-e", join(directory, "log"), "-c", file] : ["-db", "-f", file];
  const child = startChild([proxy, ...flags], { stdio: ["ignore", "ignore", "pipe"], env });
  t.teardown(() => endChild(child));
  let errors = "";
  child.stderr?.on("data", (text) => (errors += text));
  await until(`${proxy} listens`, async () => {
    if (child.exitCode !== null) throw new Error(`${proxy} has exited: ${errors}`);
    const socket = connect(port, "127.0.0.1");
    return new Promise<boolean>((resolve) =>
      socket.on("connect", () => resolve(true)).on("error", () => resolve(false)),
    ).finally(() => socket.destroy());
  });
  return address;
}

/** Starts nodes that serve HTTPS. `fromManual` starts a proxy for them, configured as the manual shows. */
export async function startBehindProxies(t: Test, count: number) {
  // On loopback, a node uses TLS only if it is given a certificate.
  const dir = join(tempDirectory(t), "nodes");
  const startArguments = ["--http-tls-cert", "--http-tls-key"].flatMap((flag) => [
    flag,
    join(dir, "n1/tls.pem"),
  ]);
  const cluster = await startCluster(t, {
    dir,
    nodes: count,
    hasHttp: true,
    isEncrypted: true,
    startArguments,
  });
  t.match(await cluster.kvadm("cert", "renew", "--host", "kvd.internal"), { status: 0 });
  const nodes = cluster.urls().map((url) => new URL(url).host);
  const { authority = "", admin = "" } = cluster.certificateFiles ?? {};
  const manual = readFileSync(join(REPOSITORY, "docs/guides/http.md"), "utf8");
  const fromManual = (proxy: Proxy) =>
    startProxy(t, proxy, (address) =>
      (new RegExp(`\`\`\`${proxy}\\n([^\`]*)`).exec(manual)?.[1] ?? "")
        .replaceAll(/.*10\.0\.0\.(\d):7480.*\n/g, (line, number) => (number > count ? "" : line))
        .replaceAll(/10\.0\.0\.(\d):7480/g, (_, number) => nodes[number - 1] ?? "")
        .replace(/:?443/, address)
        // The short timeout is for trying the next node. With only one, it would fail a request on a busy machine.
        .replace(/(?<=proxy_connect_timeout )2s/, count === 1 ? "60s" : "2s")
        .replaceAll("/etc/proxy/site.pem", admin)
        .replaceAll("/etc/proxy/ca.crt", authority),
    );
  return { cluster, nodes, fromManual };
}

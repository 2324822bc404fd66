// The supervisor for `startTestServer`. Prints the server's addresses and removes the server when stdin closes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DevCluster } from "./cluster.ts";

async function keep(): Promise<void> {
  if (process.platform !== "linux") throw new Error("a node needs Linux; run the tests in a container");
  const released = new Promise((resolve) => {
    process.stdin.on("close", resolve).on("error", resolve).resume();
    process.stdout.on("error", resolve);
    for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, resolve);
  });
  const dir = mkdtempSync(join(tmpdir(), "kvd-test-"));
  try {
    const cluster = await DevCluster.up({ dir, nodes: 1 });
    console.log(JSON.stringify({ endpoints: cluster.endpoints()[0], url: cluster.urls()[0] }));
    await released;
  } finally {
    if (DevCluster.exists(dir)) await DevCluster.open({ dir }).down();
    rmSync(dir, { recursive: true, force: true });
  }
}

// By default, this signal starts Node's debugger.
process.on("SIGUSR1", () => undefined);
keep().then(
  () => process.exit(),
  (error: Error) => process.stderr.write(error.message, () => process.exit(1)),
);

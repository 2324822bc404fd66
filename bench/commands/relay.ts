import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import { onScratchCluster } from "../../test/framework/long-check.ts";
import { commandLine, positive, runCommand } from "../command-line.ts";
import { Report } from "../report/report.ts";

const [SMALL, LARGE] = [Buffer.alloc(100, 1), Buffer.alloc(600_000, 1)];
/** Short windows let all transports see the same changes in the machine's speed. */
const WINDOW_MS = 200;

const CASES = [
  { name: "get", inFlight: 1, send: (client: Client) => client.get("small") },
  { name: "put", inFlight: 1, send: (client: Client) => client.put("small", SMALL) },
  { name: "get, 64 in flight", inFlight: 64, send: (client: Client) => client.get("small") },
  { name: "put, 64 in flight", inFlight: 64, send: (client: Client) => client.put("small", SMALL) },
  { name: "get of 600 KB", inFlight: 1, send: (client: Client) => client.get("large") },
  { name: "put of 600 KB", inFlight: 1, send: (client: Client) => client.put("large", LARGE) },
];

await runCommand(async () => {
  const options = commandLine("relay", "The library over a WebSocket to a follower, compared with UDP.")
    .option("windows", { type: "number", default: 9, describe: "the windows of 0.2 s for each measurement" })
    .parseSync();
  const windows = positive("windows", options.windows);
  const report = new Report("Three encrypted nodes, over UDP and through a gateway", options);
  await onScratchCluster({ name: "relay", nodes: 3, isEncrypted: true }, async (cluster) => {
    const udp = await openClient(cluster.access);
    await udp.put("large", LARGE);
    const follower = cluster
      .list()
      .filter(({ id }) => id !== udp.leader)
      .map(({ url }) => url)
      .slice(0, 1);
    const relayed = await openClient({ ...cluster.access, endpoints: follower });
    const rows = [];
    for (const { name, inFlight, send } of CASES) {
      const times: [number[], number[]] = [[], []];
      for (let left = windows; left > 0; left--) {
        times[0].push(await msPerRequest(() => send(udp), inFlight));
        times[1].push(await msPerRequest(() => send(relayed), inFlight));
      }
      const [udpMs, relayedMs] = [medianOf(times[0]), medianOf(times[1])];
      rows.push({ name, udpMs, relayedMs, ratio: relayedMs / udpMs });
    }
    udp.close();
    relayed.close();
    const columns = { name: "request", udpMs: "UDP ms", relayedMs: "relayed ms", ratio: "ratio" };
    report.add({ title: "Time per request", columns, rows });
    return [];
  });
});

async function msPerRequest(send: () => Promise<unknown>, inFlight: number): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const lane = async (): Promise<void> => {
    for (; performance.now() - startMs < WINDOW_MS; count++) await send();
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return (performance.now() - startMs) / count;
}

function medianOf(times: readonly number[]): number {
  return times.toSorted((left, right) => left - right)[times.length >> 1] ?? Number.NaN;
}

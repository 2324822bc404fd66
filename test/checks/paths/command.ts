import {
  CannotRunError,
  type Faults,
  numeric,
  runCheck,
  TEXT,
  UsageError,
} from "../../framework/long-check.ts";
import { noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { type Measurements, type Path, PathCluster } from "./cell.ts";

const USAGE = `npm run check -- paths [--seconds 4] [--only TEXT] [--mtu 1280,1500]

Three nodes with disks in memory and a client, each in a network namespace of its own, and a relay of IP
packets between the nodes that loses, delays, doubles and reorders them, or cuts one direction. The client's
own way is good. For each kind of path and each MTU: puts a second and their p99 with 64 outstanding, alone
and while a snapshot of 8 MiB is sent to the third node. Beside that the same over TCP through the same relay,
without a cluster: requests and answers as large as a put's between a leader and one follower, and 8 MiB to a
third host. Twelve minutes. With TEXT, only paths whose name has it.

Needs a C compiler, iproute2 and /dev/net/tun.
The check fails if a request fails or an IP packet is fragmented.`;

/** Delays are one way: a round trip takes twice as long. */
const PATHS: readonly Path[] = [
  { name: "0 %, 1 ms", way: { delayMs: 1 } },
  { name: "1 %, 10 ms", way: { loss: 0.01, delayMs: 10 } },
  { name: "5 %, 50 ms", way: { loss: 0.05, delayMs: 50 } },
  { name: "20 %, 50 ms", way: { loss: 0.2, delayMs: 50 } },
  { name: "a tenth late, 10 ms", way: { late: 0.1, delayMs: 10 } },
  { name: "a tenth doubled, 10 ms", way: { doubled: 0.1, delayMs: 10 } },
  { name: "10 Mbit/s, 10 ms", way: { bytesPerSecond: 1_250_000, delayMs: 10 } },
  { name: "cut to a follower, 1 ms", way: { delayMs: 1 }, cut: "to follower" },
  { name: "cut from a follower, 1 ms", way: { delayMs: 1 }, cut: "from follower" },
];

const HEADINGS = ["puts/s", "p99 ms", "snapshot MiB/s", "puts/s beside it", "p99 ms"];

function row(cells: readonly string[]): string {
  return `| ${cells.join(" | ")} |`;
}

function cellsOf(measurements: Partial<Measurements> | undefined): readonly string[] {
  const { puts, mibPerSecond, putsBeside } = measurements ?? {};
  return [
    puts?.perSecond.toFixed(0) ?? "",
    puts?.p99Ms?.toFixed(0) ?? "",
    mibPerSecond?.toFixed(2) ?? "",
    putsBeside?.perSecond.toFixed(0) ?? "",
    putsBeside?.p99Ms?.toFixed(0) ?? "",
  ];
}

async function main(seconds: number, only: string, mtus: readonly number[]): Promise<Faults> {
  let fragments = 0;
  console.log(row(["path", "MTU", "over", ...HEADINGS]));
  console.log(row(["---", "---:", "---", ...HEADINGS.map(() => "---:")]));
  for (const path of PATHS.filter(({ name }) => name.includes(only))) {
    for (const mtuBytes of mtus) {
      // A cluster that has just sent a snapshot keeps its log for a minute, and would not send another.
      const cluster = await PathCluster.open(mtuBytes);
      try {
        const { kvd, tcp } = await cluster.measure(path, seconds);
        console.log(row([path.name, `${mtuBytes}`, "kvd", ...cellsOf(kvd)]));
        if (tcp !== undefined) console.log(row(["", "", "TCP", ...cellsOf(tcp)]));
        fragments += (await cluster.count()).fragments;
      } finally {
        await cluster.close();
      }
    }
  }
  console.error(`${fragments} IP fragments`);
  return fragments === 0 ? [] : ["packets were fragmented"];
}

const options = {
  seconds: numeric(4, "above 0 and at most 60", (seconds) => seconds > 0 && seconds <= 60),
  only: TEXT,
  mtu: TEXT,
};
await runCheck({ usage: USAGE, options }, ({ seconds, only = "", mtu = "1280,1500" }) => {
  const mtus = mtu.split(",").map(Number);
  if (!mtus.every((bytes) => Number.isInteger(bytes) && bytes >= 1280 && bytes <= 1500))
    throw new UsageError("--mtu must list whole numbers from 1280 to 1500");
  const reason = noHostNetworkReason();
  if (reason !== false) throw new CannotRunError(reason);
  return main(seconds, only, mtus);
});

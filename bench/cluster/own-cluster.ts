import { cellTable, floorTable, ratioTable } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startKvd } from "../systems/kvd.ts";
import { measureFloor } from "./floor.ts";
import type { ClusterPlan } from "./plan.ts";
import { measureRounds } from "./rounds.ts";

/** Starts the clusters of the plan, measures every cell and prints the result. */
export async function runOnCluster(plan: ClusterPlan): Promise<void> {
  const report = new Report("kvd: throughput, latency and cost", plan);
  const floor = await measureFloor();
  const clusters: Cluster[] = [];
  for (const nodes of plan.nodes)
    for (const name of plan.security === "both" ? ["plain", "encrypted"] : [plan.security])
      clusters.push(await startKvd({ name, nodes, isEncrypted: name === "encrypted" }));
  const cells = await measureRounds(
    plan.loads.flatMap((load) => clusters.map((cluster) => ({ cluster, load }))),
    plan,
  );
  const rows = cells.map((cell) => ({
    ...cell,
    floorUdpRoundTripUs: floor.udpRoundTrip.p50Us,
    floorFdatasyncUs: floor.fdatasync.p50Us,
    floorLmdbCommitUs: floor.lmdbCommit.p50Us,
  }));
  // Scripts expect JSON lines of one kind from this command.
  if (plan.security === "both") report.add(ratioTable(cells, "encrypted", "plain"));
  report.add(cellTable(rows, plan), { isInJson: plan.security !== "both" });
  report.add(floorTable(floor), { isInJson: false });
}

import { existsSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { differenceOfReplicas } from "../../framework/clusters/replicas.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import { type Faults, FLAG, inScratchDirectory, runCheck, TEXT, whole } from "../../framework/long-check.ts";
import { builtCheckout } from "../../framework/processes/checkout.ts";
import { clusterOf, copyBuild } from "./copies.ts";
import { Load } from "./load.ts";
import { type Round, type RoundPlan, restartAll } from "./rolling.ts";
import { upgradeFrom } from "./upgrade.ts";

const USAGE = `npm run check -- rolling [--rounds 10] [--rate 200] [--seed S]
npm run check -- rolling --from RELEASE [--made-by RELEASE] [--rate 200]

Three real nodes run under a mixed load of RATE actions a second, from clients that retry. First every node is
restarted ROUNDS times, one after the other; the leader comes last, after an operator has made it hand over.
Then every node is upgraded ROUNDS times: it gets SIGTERM, so that a leader hands over by itself, and
starts from another copy of this build that reports a different version.

No request may fail or take longer than two seconds, and no write may be lost. A lock needs several requests,
so its time is shown apart and has no limit.

${PLAIN_USAGE}

With --from, RELEASE is the commit of an earlier release, or a built checkout of one. An encrypted, sharded
cluster of that release is upgraded to this build, one node after the other, while shards move. It first
goes up and down again, with writes of every kind, snapshot transfers and backups. At the end
the upgrade is finished, and the old release must be refused. Clients of both versions, and HTTP, repeat
every write under its id on every mix of versions. Each write must run exactly once, and the replicas must
be equal. With --made-by, that still earlier release creates the cluster, and its upgrade is never finished.`;

const SLOWEST_MS_MAX = 2_000;
const VERSIONS = ["0.1.0-old", "0.1.0-new"] as const;

interface Settings {
  readonly rounds: number;
  readonly rate: number;
  readonly seed: number;
}

function plansOf(directory: string, nodes: string, rounds: number): readonly RoundPlan[] {
  const plans: RoundPlan[] = [];
  for (let round = 0; round < rounds; round++)
    plans.push({ handsOver: true, cluster: async () => DevCluster.open({ dir: nodes }) });
  for (let round = 0; round < rounds; round++) {
    const copy = join(directory, VERSIONS[(round + 1) % 2] as string);
    plans.push({ handsOver: false, cluster: () => clusterOf(copy, nodes) });
  }
  return plans;
}

function line(index: number, { handsOver }: RoundPlan, round: Round): string {
  const kind = handsOver ? "restart" : `upgrade to ${round.versions.join(" and ")}`;
  const { nodes, requests, p99Ms, slowest, slowestLockMs, failures, awayMs } = round;
  const measurements = [
    requests,
    p99Ms.toFixed(1),
    Math.round(slowest.ms),
    slowest.kind,
    Math.round(slowestLockMs),
    failures.length,
    Math.round(awayMs),
  ];
  return `| ${[index, kind, nodes.join(" "), ...measurements].join(" | ")} |`;
}

async function restartAndUpgrade(
  cluster: DevCluster,
  directory: string,
  { rounds, rate, seed }: Settings,
): Promise<Faults> {
  const nodes = cluster.dir;
  for (const version of VERSIONS) copyBuild(join(directory, version), version);
  const load = await Load.start(cluster, {
    seed,
    processes: 2,
    workersPerProcess: 8,
    actionsPerSecond: rate,
  });
  try {
    console.log(
      `${cpus().length} cores of ${cpus()[0]?.model ?? "unknown"}, Node ${process.version}; seed ${seed}\n`,
    );
    console.log(
      "| round | what | order | requests | p99 ms | slowest ms | it was | slowest lock ms | failed | a node was away ms |",
    );
    console.log("|---:|---|---|---:|---:|---:|---|---:|---:|---:|");
    const faults: string[] = [];
    let slowestMs = 0;
    await SteadyCalls.during(cluster, async () => {
      for (const [index, plan] of plansOf(directory, nodes, rounds).entries()) {
        const round = await restartAll(plan, load);
        console.log(line(index + 1, plan, round));
        slowestMs = Math.max(slowestMs, round.slowest.ms);
        faults.push(...round.failures);
        if (round.slowest.ms > SLOWEST_MS_MAX)
          faults.push(`round ${index + 1}: a ${round.slowest.kind} took ${round.slowest.ms} ms`);
      }
    });
    const end = await load.finish();
    const difference = await differenceOfReplicas(DevCluster.open({ dir: nodes }));
    faults.push(...end.failures, ...end.violations, ...(difference === undefined ? [] : [difference]));
    console.log(
      `\nslowest request ${Math.round(slowestMs)} ms; ${end.keysChecked} keys compared, ${end.changes} changes acknowledged, ` +
        `${end.changesWatched} told by watches`,
    );
    return faults;
  } finally {
    load.kill();
  }
}

async function upgradeRelease(
  directory: string,
  from: string,
  rate: number,
  madeBy?: string,
): Promise<Faults> {
  const nodes = join(directory, "nodes");
  const [old, maker] = [await builtCheckout(from), madeBy && (await builtCheckout(madeBy))];
  const faults = await upgradeFrom(old, nodes, rate, maker).catch((error: unknown) => [String(error)]);
  if (existsSync(nodes)) await DevCluster.open({ dir: nodes }).down();
  return faults;
}

const options = {
  plain: FLAG,
  rounds: whole(10),
  rate: whole(200),
  seed: whole(1, 0),
  from: TEXT,
  "made-by": TEXT,
};
await runCheck({ usage: USAGE, options }, ({ from, "made-by": madeBy, plain, ...settings }) =>
  from === undefined
    ? onPackagedCluster({ name: "rolling", plain }, (cluster, directory) =>
        restartAndUpgrade(cluster, directory, settings),
      )
    : inScratchDirectory({ name: "rolling" }, (directory) =>
        upgradeRelease(directory, from, settings.rate, madeBy),
      ),
);

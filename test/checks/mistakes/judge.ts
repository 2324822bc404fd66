// Compares what kvd says about its health with what clients get.

import type { Prometheus } from "../../framework/processes/prometheus.ts";
import { type Attempt, type Interface, probe, servicesIn } from "./clients.ts";
import { type Machine, PORTS, type Site } from "./site.ts";

/** These look back at earlier restarts, or at a time when the machine was busy. */
const HISTORICAL_ALERTS = ["KvdManyElections", "KvdRestartsAgainAndAgain", "KvdSlowDisk", "KvdLossyPath"];
const APIS = ["http", "etcd"] as const;

interface Status {
  readonly verdict: string;
  readonly serves_reads: boolean;
  readonly serves_writes: boolean;
  readonly unserved_apis: readonly string[];
}

/** A statement of kvd, whether kvd makes it, and whether the clients bear it out. */
type Claim = readonly [statement: string, isMade: boolean, isTrue: boolean];

export interface Situation {
  /** Without the interfaces that a node's configuration does not offer to remote clients. */
  readonly attempts: readonly Attempt[];
  /** Whether kvd must warn although all clients are served. */
  readonly isAtRisk: boolean;
}

/** One line for each statement that contradicts the clients. */
export async function disagreements(
  site: Site,
  prometheus: Prometheus,
  situation: Situation,
): Promise<readonly string[]> {
  const claims = await Promise.all([
    clusterClaims(site, prometheus, situation),
    ...site.machines.map((machine) => nodeClaims(site, machine, situation)),
  ]);
  return claims
    .flat()
    .filter(([, isMade, isTrue]) => isMade !== isTrue)
    .map(([statement, isMade]) => `${isMade ? "wrong" : "missing"}: ${statement}`);
}

async function clusterClaims(
  site: Site,
  prometheus: Prometheus,
  { attempts, isAtRisk }: Situation,
): Promise<readonly Claim[]> {
  const [status, health, allAlerts] = await Promise.all([
    site.run("kvadm status -o json --timeout 3s"),
    site.run("kvadm health -o json --timeout 3s"),
    prometheus.alerts(),
  ]);
  const services = servicesIn(attempts);
  const [reads, writes] = [services.has("library reads"), services.has("library writes")];
  const isUnserved = (api: Interface): boolean => reads && !services.has(`${api} reads`);
  const isWell = !isAtRisk && attempts.every((one) => one.reads && one.writes);
  const isOutage = !writes || APIS.some(isUnserved);
  // A running node that serves nobody is critical too, but an isolated one looks stopped from afar.
  const mayBeCritical = isAtRisk || attempts.some((one) => one.machine.isRunning && !one.reads);
  const said: Partial<Status> = JSON.parse(status.stdout || "{}");
  const alerts = [...allAlerts].filter(([name]) => !HISTORICAL_ALERTS.includes(name));
  const critical = (statement: string, isMade: boolean): Claim => [
    statement,
    isMade,
    isOutage || (isMade && mayBeCritical),
  ];
  return [
    [`status says healthy (${said.verdict})`, said.verdict === "healthy", isWell],
    ["status says that reads are served", said.serves_reads === true, reads],
    ["status says that writes are served", said.serves_writes === true, writes],
    ...APIS.map(
      (api): Claim => [
        `status lists ${api} as unserved`,
        said.unserved_apis?.includes(api) === true,
        isUnserved(api),
      ],
    ),
    [`health passes (${health.text})`, health.status === 0, isWell],
    // If no node answers, the command fails without a report.
    critical(`health is critical (${health.text})`, /"critical"|^$/.test(health.stdout)),
    [`an alert is active (${alerts.join("; ")})`, alerts.length > 0, !isWell],
    critical(
      `a critical alert is active (${alerts.join("; ")})`,
      alerts.some(([, severity]) => severity === "critical"),
    ),
  ];
}

async function nodeClaims(site: Site, machine: Machine, { attempts }: Situation): Promise<readonly Claim[]> {
  const { name, address } = machine;
  const own = attempts.filter((one) => one.machine === machine);
  const ports = own.flatMap(({ via, reads }) => (via === "library" ? [] : { via, reads }));
  const isReady = site.run(`kvadm is-ready ${name} --timeout 3s`);
  const probes = ports.map(
    async ({ via, reads }): Promise<Claim> => [
      `/readyz passes at the ${via} port of ${name}`,
      await probe(`https://${address}:${PORTS[via]}/readyz`),
      reads,
    ],
  );
  const isAlive = await probe(`http://${address}:${PORTS.probes}/livez`);
  return [
    [`is-ready passes for ${name}`, (await isReady).status === 0, own.every(({ reads }) => reads)],
    [`/livez passes at ${name}`, isAlive, machine.isRunning],
    ...(await Promise.all(probes)),
  ];
}

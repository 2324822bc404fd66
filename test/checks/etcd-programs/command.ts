import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SOURCES } from "../../framework/etcd/go-client.ts";
import {
  CannotRunError,
  type Faults,
  FLAG,
  inScratchDirectory,
  runCheck,
  TEXTS,
  UsageError,
} from "../../framework/long-check.ts";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { CHART_PROGRAMS } from "./chart-cluster.ts";
import { checkChartScheduling } from "./chart-scheduling.ts";
import { checkChartTls, checkChartUpgrade } from "./chart-upgrade.ts";
import { checkEtcd3gw, ETCD3GW_TESTS, PYTHON } from "./etcd3gw.ts";
import { checkEtcdctl } from "./etcdctl.ts";
import { checkFailedMigrations } from "./failed-migrations.ts";
import { checkKubeFields } from "./kube-fields.ts";
import { checkKubeHarm } from "./kube-harm.ts";
import { checkKubeHelm } from "./kube-helm.ts";
import { checkKubeUndo } from "./kube-undo.ts";
import { checkKubernetes } from "./kubernetes.ts";
import { checkLostCluster } from "./lost-cluster.ts";
import { checkManualClients } from "./manual-clients.ts";
import { checkMigratedKubernetes } from "./migrated-kubernetes.ts";
import { checkPatroni, POSTGRES_BIN } from "./patroni.ts";
import { Site } from "./site.ts";
import { checkSwappedKubernetes } from "./swapped-kubernetes.ts";
import { checkSwappedPatroni } from "./swapped-patroni.ts";
import { checkTraefik } from "./traefik.ts";

const USAGE = `npm run check -- etcd-programs [--only NAME]... [--keep]

Runs programs that were written for etcd against kvd, in network namespaces. A part whose programs are not on
the PATH is skipped. --keep leaves the directories and logs of the parts that pass, too.

  NAME        needs
  etcdctl     etcd-client (Debian)
  etcd3gw     python3-etcd3gw, python3-oslotest (Debian)
  manual      the same, golang-go and golang-etcd-server-dev (Debian)
  traefik     traefik (conda-forge)
  patroni     patroni, postgresql, python3-etcd (Debian); root
  lost        kubernetes-server, kubernetes-client (conda-forge)
  kube-undo   age (Debian); kubernetes-server, kubernetes-client (conda-forge)
  kube-harm   as lost; it takes KUBE_SEED and KUBE_ROUNDS, and must fail with KUBE_FORCE=1
  kube-fields as lost, and openssl (Debian); KUBE_KINDS=Job,Service narrows it
  kube-helm   as lost, and kubernetes-helm (conda-forge)
  chart-nodes as kube-helm, and etcd-server, etcd-client, openssl (Debian)
  chart       the same; it upgrades from the previous release, or from the checkout in CHART_FROM
  chart-tls   as chart
  kubernetes  kubernetes-server, kubernetes-client (conda-forge)
  import      the same, and etcd-server (Debian)
  swap-kube   as import, and etcd-client (Debian); root
  move        the same
  swap-pg     as patroni, and etcd-server, etcd-client, openssl (Debian). etcd 3.5.28 and later need Patroni 4.1.1`;

const SWAP_PROGRAMS = ["etcd", "etcdctl", "setpriv"];
const PART_MINUTES_MAX = 30;

interface Part {
  readonly name: string;
  readonly check: (site: Site) => Promise<void>;
  /** Each entry is the name of something that this machine lacks, or false. */
  readonly lacks: () => readonly (string | false)[];
}

const absent = (...programs: string[]) =>
  programs.filter((program) => spawnSync("sh", ["-c", 'command -v "$0"', program]).status !== 0);

const absentModule = (name: string) => spawnSync(PYTHON, ["-c", `import ${name}`]).status !== 0 && name;

const PARTS: readonly Part[] = [
  { name: "etcdctl", check: checkEtcdctl, lacks: () => absent("etcdctl") },
  { name: "etcd3gw", check: checkEtcd3gw, lacks: () => [absentModule(ETCD3GW_TESTS)] },
  {
    name: "manual",
    check: checkManualClients,
    lacks: () => [...absent("go"), !existsSync(SOURCES) && SOURCES, absentModule("etcd3gw")],
  },
  { name: "traefik", check: checkTraefik, lacks: () => absent("traefik") },
  {
    name: "patroni",
    check: checkPatroni,
    lacks: () => [...absent("patroni", join(POSTGRES_BIN, "postgres")), !IS_ROOT && "root"],
  },
  { name: "lost", check: checkLostCluster, lacks: () => absent("kube-apiserver", "kubectl") },
  {
    name: "kube-undo",
    check: checkKubeUndo,
    lacks: () => absent("kube-apiserver", "kube-controller-manager", "kubectl", "age-keygen"),
  },
  {
    name: "kube-harm",
    check: checkKubeHarm,
    lacks: () => absent("kube-apiserver", "kube-controller-manager", "kubectl"),
  },
  {
    name: "kube-fields",
    check: checkKubeFields,
    lacks: () => absent("kube-apiserver", "kubectl", "openssl"),
  },
  { name: "kube-helm", check: checkKubeHelm, lacks: () => absent("kube-apiserver", "kubectl", "helm") },
  { name: "chart-nodes", check: checkChartScheduling, lacks: () => absent(...CHART_PROGRAMS) },
  { name: "chart", check: checkChartUpgrade, lacks: () => absent(...CHART_PROGRAMS) },
  { name: "chart-tls", check: checkChartTls, lacks: () => absent(...CHART_PROGRAMS) },
  {
    name: "kubernetes",
    check: checkKubernetes,
    lacks: () => absent("kube-apiserver", "kube-controller-manager", "kubectl"),
  },
  {
    name: "swap-kube",
    check: checkSwappedKubernetes,
    lacks: () => [...absent("kube-apiserver", "kubectl", "kubeadm", ...SWAP_PROGRAMS), !IS_ROOT && "root"],
  },
  {
    name: "swap-pg",
    check: checkSwappedPatroni,
    lacks: () => [
      ...absent("patroni", join(POSTGRES_BIN, "postgres"), "openssl", ...SWAP_PROGRAMS),
      !IS_ROOT && "root",
    ],
  },
  {
    name: "move",
    check: checkFailedMigrations,
    lacks: () => [...absent("kubeadm", ...SWAP_PROGRAMS), !IS_ROOT && "root"],
  },
  {
    name: "import",
    check: checkMigratedKubernetes,
    lacks: () => absent("kube-apiserver", "kubectl", "etcd"),
  },
];

async function runPart({ name, check }: Part, directory: string): Promise<Faults> {
  const network = await HostNetwork.open();
  const late = sleep(PART_MINUTES_MAX * 60_000, [`${name}: not finished after ${PART_MINUTES_MAX} minutes`]);
  try {
    return await Promise.race([check(new Site(network, directory)).then(() => []), late]);
  } catch (error) {
    return [`${name}: ${error instanceof Error ? error.message : String(error)}`];
  } finally {
    await network.close();
  }
}

await runCheck({ usage: USAGE, options: { only: TEXTS, keep: FLAG } }, async ({ only, keep }) => {
  const unknown = only.find((name) => !PARTS.some((part) => part.name === name));
  if (unknown !== undefined) throw new UsageError(`no part is named "${unknown}"`);
  const reason = noHostNetworkReason() || (absent("curl").length > 0 && "this check needs curl");
  if (reason !== false) throw new CannotRunError(reason);
  const results: Faults[] = [];
  for (const part of PARTS.filter(({ name }) => only.length === 0 || only.includes(name))) {
    const lacking = part.lacks().filter((name) => name !== false);
    if (lacking.length > 0) {
      console.log(`${part.name}: SKIPPED, it needs ${lacking.join(", ")}`);
      continue;
    }
    console.log(`${part.name}:`);
    const faults = await inScratchDirectory({ name: part.name, keep }, (directory) =>
      runPart(part, directory),
    );
    console.log(`${part.name}: ${faults.length === 0 ? "passed" : "FAILED"}`);
    results.push(faults);
  }
  if (results.length === 0) throw new CannotRunError("every part was skipped");
  return results.flat();
});
// Watchers and writers still try to reach their servers.
process.exit();

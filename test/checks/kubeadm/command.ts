import { mkdtempSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import {
  CannotRunError,
  type Faults,
  FLAG,
  runCheck,
  TEXT,
  TEXTS,
  UsageError,
} from "../../framework/long-check.ts";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { noBootReason, removeControlGroups } from "../../framework/machines/machine.ts";
import { isInstalled } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { foundCluster, type Nodes, newNodes, PROGRAMS, printed } from "./cluster.ts";
import { fillLeadersDisk, killLeader, loseCluster } from "./faults.ts";
import { followRemedies } from "./fixes.ts";
import { loseEverything, loseMajority, returnOldVolumes } from "./helm-disasters.ts";
import {
  breakTlsSecret,
  changeAddresses,
  installChart,
  loseOneVolume,
  renewCertificates,
  restartPods,
  scale,
} from "./helm-events.ts";
import { HELM_PROGRAMS } from "./helm-site.ts";
import { keepUp, migrateToKvd, reset, rollBack } from "./migrations.ts";
import { openShop } from "./shop.ts";
import { restoreObjects, restoreVolumes, undoAtEachStage } from "./undo.ts";

type Part = (nodes: Nodes) => Promise<void>;

interface Given {
  readonly deb?: string | undefined;
  readonly image?: string | undefined;
}

/** What runs on a cluster before its parts, and what that needs. */
interface Setup {
  readonly programs: readonly string[];
  /** The files in the machines' /mnt. It may create them in `directory`. */
  readonly files: (given: Given, directory: string) => Readonly<Record<string, string>>;
  readonly begin: Part;
}

const MIGRATED: Setup = {
  programs: PROGRAMS,
  files: ({ deb }) => ({
    "kvd.deb": resolve(REPOSITORY, deb ?? printed("node", "scripts/deb/make.mjs", "--compression", "none")),
  }),
  begin: (nodes) => openShop(nodes[0]).then(() => migrateToKvd(nodes)),
};

const CHART: Setup = {
  programs: [...PROGRAMS, ...HELM_PROGRAMS],
  files({ image }, directory) {
    const archive = resolve(REPOSITORY, image ?? join(directory, "image.tar"));
    if (image === undefined) printed("sh", "test/checks/containers/run.sh", "--save", archive);
    return { "image.tar": archive, conf: join(REPOSITORY, "conf") };
  },
  begin: installChart,
};

interface Cluster {
  readonly machines: number;
  readonly setup: Setup;
  /** In their order, because the last one may leave the cluster without kvd. */
  readonly parts: Readonly<Record<string, Part>>;
}

const CLUSTERS: readonly Cluster[] = [
  {
    machines: 1,
    setup: MIGRATED,
    parts: {
      move: async () => undefined,
      undo: undoAtEachStage,
      objects: restoreObjects,
      volumes: restoreVolumes,
      remedies: followRemedies,
      upkeep: keepUp,
      loss: loseCluster,
      reset,
    },
  },
  { machines: 3, setup: MIGRATED, parts: { kill: killLeader, disk: fillLeadersDisk, back: rollBack } },
  {
    machines: 1,
    setup: CHART,
    parts: {
      "helm-install": async () => undefined,
      "helm-restarts": restartPods,
      "helm-renewal": renewCertificates,
      "helm-tls": breakTlsSecret,
      "helm-addresses": changeAddresses,
      "helm-volume": loseOneVolume,
      "helm-scale": scale,
      "helm-majority": loseMajority,
      "helm-restore": loseEverything,
      "helm-old-volume": returnOldVolumes,
    },
  },
];

const USAGE = `npm run check -- kubeadm [--only PART]... [--deb FILE] [--image FILE] [--stay]

As root: boots Debian systems with containerd, lets kubeadm make a cluster of them, starts an application,
and migrates the cluster to kvd. Then it runs the commands of the manual, and follows kvd's advice. After each
part, the application has to answer through its Services, and serve the file on its volume.

The helm- parts install the chart instead, and follow its guide while an etcd client writes through the
Service. --only helm selects them all. They need podman, helm, coredns, and rclone 1.65 or later.

${CLUSTERS.map(({ machines, parts }) => `Parts on a cluster of ${machines}: ${Object.keys(parts).join(", ")}`).join("\n")}

--deb takes this package instead of making one. --image takes an archive from the containers check's --save.
--stay keeps the last cluster until Ctrl-C, and says how to enter its machines. Kubernetes' programs and
etcd 3.5 or later have to be on the PATH; no image is pulled. The check has run only on hosts with cgroup v1.`;

interface Site extends Given {
  readonly base: string;
  readonly stay: boolean;
}

const interrupted = new Promise<Faults>((done) => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.on(signal, () => done([`interrupted by ${signal}`]));
});

async function tell(nodes: Nodes, parts: readonly Part[]): Promise<Faults> {
  try {
    await foundCluster(nodes);
    for (const part of parts) await part(nodes);
    return [];
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  }
}

async function onCluster(
  { machines, setup, parts }: Cluster,
  { base, stay, ...given }: Site,
  isLast: boolean,
): Promise<Faults> {
  const directory = mkdtempSync(join(dirname(base), "kubeadm."));
  const network = await HostNetwork.open();
  try {
    const files = setup.files(given, directory);
    const nodes = newNodes(machines, { network, base, directory, programs: setup.programs, files });
    const faults = await Promise.race([tell(nodes, [setup.begin, ...Object.values(parts)]), interrupted]);
    if (stay && (isLast || faults.length > 0)) {
      console.log(
        [...faults, ...nodes.map(({ name, machine }) => `${name}: ${machine.shellLine()}`)].join("\n"),
      );
      await interrupted;
    }
    return faults;
  } finally {
    await network.close();
    removeControlGroups();
    rmSync(directory, { recursive: true, force: true });
  }
}

await runCheck(
  { usage: USAGE, options: { only: TEXTS, deb: TEXT, image: TEXT, stay: FLAG } },
  async ({ only, ...options }) => {
    const selects = (word: string, part: string) => part === word || part.startsWith(`${word}-`);
    const names = CLUSTERS.flatMap(({ parts }) => Object.keys(parts));
    const unknown = only.find((word) => !names.some((name) => selects(word, name)));
    if (unknown !== undefined) throw new UsageError(`no part is named "${unknown}"`);
    const clusters = CLUSTERS.flatMap((cluster) => {
      const wanted = Object.entries(cluster.parts).filter(
        ([name]) => only.length === 0 || only.some((word) => selects(word, name)),
      );
      return wanted.length === 0 ? [] : { ...cluster, parts: Object.fromEntries(wanted) };
    });
    const lacking = clusters.flatMap(({ setup }) => setup.programs).find((name) => !isInstalled(name));
    const reason = IS_ROOT ? noHostNetworkReason() || noBootReason() : "this check needs root";
    if (reason || lacking) throw new CannotRunError(reason || `this check needs ${lacking}`);
    const site = { ...options, base: printed("test/framework/machines/base.sh", "trixie-containerd") };
    for (const [index, cluster] of clusters.entries()) {
      const faults = await onCluster(cluster, site, index === clusters.length - 1);
      if (faults.length > 0) return faults;
    }
    return [];
  },
);
// After an interruption a part is still waiting for its machines.
process.exit();

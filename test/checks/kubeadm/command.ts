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
import { keepUp, moveBack, moveToKvd, reset } from "./moves.ts";
import { openShop } from "./shop.ts";
import { restoreObjects, restoreVolumes, undoAtEachMoment } from "./undo.ts";

type Part = (nodes: Nodes) => Promise<void>;

/** The parts of each cluster, in their order. The last one leaves it without kvd. */
const CLUSTERS: readonly { readonly machines: number; readonly parts: Readonly<Record<string, Part>> }[] = [
  {
    machines: 1,
    parts: {
      move: async () => undefined,
      undo: undoAtEachMoment,
      objects: restoreObjects,
      volumes: restoreVolumes,
      remedies: followRemedies,
      upkeep: keepUp,
      loss: loseCluster,
      reset,
    },
  },
  { machines: 3, parts: { kill: killLeader, disk: fillLeadersDisk, back: moveBack } },
];

const USAGE = `npm run check -- kubeadm [--only PART]... [--deb FILE] [--stay]

As root: boots Debian systems with containerd, lets kubeadm make a cluster of them, starts an application,
and moves the cluster to kvd. Then it runs the commands of the manual, and follows kvd's advice. After each
part, the application has to answer through its Services, and serve the file on its volume.

${CLUSTERS.map(({ machines, parts }) => `Parts on a cluster of ${machines}: ${Object.keys(parts).join(", ")}`).join("\n")}

--deb takes this package instead of making one. --stay keeps the last cluster until Ctrl-C, and says how
to enter its machines. Kubernetes' programs and etcd 3.5 or later have to be on the PATH; no image is pulled.
The check has run only on hosts with cgroup v1.`;

interface Site {
  readonly base: string;
  readonly deb: string;
  readonly stay: boolean;
}

const interrupted = new Promise<Faults>((done) => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.on(signal, () => done([`interrupted by ${signal}`]));
});

async function tell(nodes: Nodes, parts: readonly Part[]): Promise<Faults> {
  try {
    await foundCluster(nodes);
    await openShop(nodes[0]);
    for (const part of [moveToKvd, ...parts]) await part(nodes);
    return [];
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  }
}

async function onCluster(
  machines: number,
  parts: readonly Part[],
  { base, deb, stay }: Site,
  isLast: boolean,
): Promise<Faults> {
  const directory = mkdtempSync(join(dirname(base), "kubeadm."));
  const network = await HostNetwork.open();
  try {
    const nodes = newNodes(machines, { network, base, directory, deb });
    const faults = await Promise.race([tell(nodes, parts), interrupted]);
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
  { usage: USAGE, options: { only: TEXTS, deb: TEXT, stay: FLAG } },
  async ({ only, deb, stay }) => {
    const unknown = only.find((name) => !CLUSTERS.some(({ parts }) => Object.hasOwn(parts, name)));
    if (unknown !== undefined) throw new UsageError(`no part is named "${unknown}"`);
    const lacking = PROGRAMS.find((name) => !isInstalled(name));
    const reason = IS_ROOT ? noHostNetworkReason() || noBootReason() : "this check needs root";
    if (reason || lacking) throw new CannotRunError(reason || `this check needs ${lacking}`);
    const site = {
      base: printed("test/framework/machines/base.sh", "trixie-containerd"),
      deb: resolve(REPOSITORY, deb ?? printed("node", "scripts/deb/make.mjs", "--compression", "none")),
      stay,
    };
    const clusters = CLUSTERS.flatMap(({ machines, parts }) => {
      const wanted = Object.entries(parts).flatMap(([name, part]) =>
        only.length === 0 || only.includes(name) ? part : [],
      );
      return wanted.length === 0 ? [] : { machines, wanted };
    });
    for (const [index, { machines, wanted }] of clusters.entries()) {
      const faults = await onCluster(machines, wanted, site, index === clusters.length - 1);
      if (faults.length > 0) return faults;
    }
    return [];
  },
);
// After an interruption a part is still waiting for its machines.
process.exit();

// Builds kvd if a source has changed, then runs one long check or one benchmark:
//
//   npm run check -- NAME [flags]
//   npm run bench -- [NAME] [flags]
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isUserSetting } from "./test-runner/isolation.mjs";

const ROOT = join(import.meta.dirname, "..");

/** For each name: the program, and its line in the list. */
const PROGRAMS = {
  check: {
    torture: ["test/checks/torture/command.ts", "kills and pauses nodes under load, and checks every answer"],
    failover: [
      "test/checks/torture/failover-command.ts",
      "measures how long writes stop when the leader dies",
    ],
    "http-locks": [
      "test/checks/torture/http-locks-command.ts",
      "checks that an HTTP lock has one holder while clients time out and nodes fail",
    ],
    hardship: [
      "test/checks/torture/hardship-command.ts",
      "a long catch-up, hostile datagrams, or many clients at once",
    ],
    memory: [
      "test/checks/memory/command.ts",
      "measures memory under the largest requests, and with each count at its limit",
    ],
    "disk-faults": [
      "test/checks/disk-faults/command.ts",
      "fills, damages and removes the storage of one node",
    ],
    "power-cut": [
      "test/checks/disk-faults/power-cut-command.ts",
      "shuts the file system of a node down under load (as root)",
    ],
    mistakes: [
      "test/checks/mistakes/command.ts",
      "compares the health verdict with what clients get, after operator mistakes",
    ],
    engine: ["test/checks/engine/command.ts", "stresses the storage engine, and counts its pages"],
    "backup-month": [
      "test/checks/endurance/backup-month-command.ts",
      "a shortened month of backups on disks that are 83 % full (as root)",
    ],
    soak: [
      "test/checks/endurance/soak-command.ts",
      "an hour of mixed load, during which no resource may grow",
    ],
    rolling: [
      "test/checks/endurance/rolling-command.ts",
      "restarts and upgrades one node at a time under load",
    ],
    transfer: [
      "test/checks/endurance/transfer-command.ts",
      "sends a large snapshot while both sides are killed",
    ],
    reshard: ["test/checks/endurance/reshard-command.ts", "moves a million keys between groups under load"],
    undo: [
      "test/checks/endurance/undo-command.ts",
      "deletes a million keys, and times their diff and restore",
    ],
    applications: [
      "test/checks/applications/command.ts",
      "runs the packed library under PM2, Jest, Bun and others",
    ],
    mutants: ["test/checks/mutants/command.ts", "breaks each rule on purpose, to see that a test notices"],
    fuzz: ["test/checks/fuzz/command.ts", "gives damaged input to every decoder"],
    "etcd-bad-days": ["test/checks/etcd-bad-days/command.ts", "puts etcd and kvd through the same outages"],
    "etcd-compare": ["test/checks/etcd-compare/command.ts", "gives etcd and kvd the same random requests"],
    "etcd-go-tests": [
      "test/checks/etcd-go-tests/command.ts",
      "runs etcd's own Go tests against kvd's etcd API",
    ],
    "kube-storage-tests": [
      "test/checks/kube-storage-tests/command.ts",
      "runs Kubernetes' storage tests against kvd",
    ],
    paths: ["test/checks/paths/command.ts", "measures kvd and TCP on networks that lose and delay packets"],
    "first-hour": [
      "test/checks/first-hour/command.ts",
      "follows the README on stock Debian 12 and 13 (as root)",
    ],
    "second-day": [
      "test/checks/second-day/command.ts",
      "bootstraps, scales and upgrades a cluster with Ansible (as root)",
    ],
    disaster: [
      "test/checks/disaster/command.ts",
      "loses every machine twice, and restores from S3 and SFTP (as root)",
    ],
    hosts: [
      "test/checks/hosts/command.ts",
      "operates the Debian package on several booted systems (as root)",
    ],
    "etcd-sites": [
      "test/checks/etcd-sites/command.ts",
      "migrates real and generated etcd deployments, and rolls back (as root)",
    ],
    kubeadm: [
      "test/checks/kubeadm/command.ts",
      "tests migration, undo and the Helm chart on a kubeadm cluster (as root)",
    ],
    "etcd-move": [
      "test/checks/etcd-migration/command.ts",
      "migrates random and large stores from etcd to kvd and back",
    ],
    "etcd-metrics": ["test/checks/etcd-metrics/command.ts", "injects faults that etcd's alerts must detect"],
    "etcd-programs": [
      "test/checks/etcd-programs/command.ts",
      "runs Kubernetes, Patroni and other clients of etcd",
    ],
    systemd: ["test/checks/systemd/command.ts", "installs, upgrades and purges the Debian package (as root)"],
    containers: ["test/checks/containers/run.sh", "runs the compose file with podman (as root)"],
  },
  bench: {
    cluster: ["bench/cluster/main.ts", "throughput, latency and cost of a cluster (the default)"],
    manual: ["bench/commands/manual.ts", "every measurement in docs/reference/performance.md"],
    compare: ["bench/commands/compare.ts", "two commits or checkouts, side by side"],
    operations: ["bench/commands/operations.ts", "every operation and interface versus etcd, at two sizes"],
    configuration: ["bench/commands/configuration.ts", "kvcli apply and client.live, by the number of keys"],
    latency: ["bench/commands/latency.ts", "single puts and gets, on cold and warm nodes"],
    relay: ["bench/commands/relay.ts", "the library over a WebSocket versus UDP"],
    peers: ["bench/commands/peers.ts", "kvd versus etcd and ZooKeeper"],
    kubernetes: ["bench/commands/kubernetes.ts", "a real kube-apiserver on kvd and on etcd"],
    "etcd-api": ["bench/commands/etcd-api.ts", "kvd versus etcd, on typical etcd workloads"],
    network: ["bench/commands/network.ts", "kvd versus etcd, with delay, loss, or one degraded machine"],
    recovery: ["bench/commands/recovery.ts", "kvd versus etcd, when a leader fails or a member joins"],
    size: ["bench/commands/size.ts", "kvd versus etcd, with a large store: snapshots and defragmentation"],
    stages: ["bench/commands/stages.ts", "the CPU time of a put, by stage"],
    idle: ["bench/commands/idle.ts", "the cost of idle nodes, and the time of `kvcli get`"],
    recorder: ["bench/commands/recorder.ts", "puts with the recorder and without it"],
    backup: ["bench/commands/backup.ts", "puts with and without continuous backup"],
    restore: ["bench/commands/restore.ts", "time and memory of a snapshot, a full backup and its restore"],
    "off-site": ["bench/commands/off-site.ts", "remote versus local restores, and the requests of an upload"],
    groups: ["bench/commands/groups.ts", "the cost of many groups, idle and under load"],
    micro: ["bench/micro.ts", "individual components, in one process"],
  },
};

const [kind, ...words] = process.argv.slice(2);
const isNamed = words.length > 0 && !words[0].startsWith("-");
const [name, ...args] = isNamed ? words : [kind === "bench" ? "cluster" : undefined, ...words];

if (!Object.hasOwn(PROGRAMS[kind], name)) {
  const lines = Object.entries(PROGRAMS[kind]).map(([known, [, job]]) => `  ${known.padEnd(20)}${job}`);
  const list = `npm run ${kind} -- NAME [flags]\n\n${lines.join("\n")}`;
  const isUnknown = isNamed && name !== "list";
  if (isUnknown) console.error(`No ${kind} is named "${name}".\n\n${list}`);
  else console.log(list);
  process.exit(isUnknown || args.some((flag) => flag !== "--help") ? 2 : 0);
}

// The user's settings would reach the nodes and commands that the program starts. An attached benchmark starts none.
const isForCheck = (variable) => /^KVD_(?:SYSTEMD_|CONTAINERS_|NODE$)/.test(variable);
if (!args.some((word) => word.startsWith("--attach")))
  for (const variable of Object.keys(process.env))
    if (isUserSetting(variable) && !isForCheck(variable)) delete process.env[variable];

const [program] = PROGRAMS[kind][name];
// The image of the containers builds kvd itself.
if (name !== "containers") await import("./ensure-build.mjs");
if (program.endsWith(".sh")) {
  // Ctrl-C also reaches the script. Wait until it has cleaned up.
  process.on("SIGINT", () => undefined);
  runOrExit("sh", [program, ...args]);
} else {
  // The program runs in this process, so that signals reach its handlers.
  const built = join(ROOT, "build", program.replace(/\.ts$/, ".js"));
  process.argv = [process.execPath, built, ...args];
  await import(pathToFileURL(built).href);
}

function runOrExit(command, commandArgs) {
  const { status, error } = spawnSync(command, commandArgs, { cwd: ROOT, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

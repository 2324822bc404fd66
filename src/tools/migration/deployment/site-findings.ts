// `kvadm doctor` checks for a deployment migrated from etcd. Most problems are visible only in a migrated machine's files,
// and matter most while kvd is down, so those checks do not need a running cluster.
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { certificatesIn, expiryDayOf, expiryMsOf } from "../../../system/io/certificates.ts";
import type { Finding } from "../../monitor/findings.ts";
import { isUnfenced } from "./fence.ts";
import { isKubeadms, KUBEADM_MANIFEST, PARKED_MANIFEST, renewalOf } from "./kubeadm.ts";
import { Machine } from "./machine.ts";
import { databasePath, isStopped } from "./member-file.ts";
import type { PlannedMember } from "./plan-file.ts";
import { readSaved } from "./saved-start.ts";
import { packagedServices } from "./services.ts";
import { isEnabled, USUAL_UNIT } from "./systemd.ts";

const KUBEADM_CONFIG = "/registry/configmaps/kube-system/kubeadm-config";
const API_SERVER_MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const SOON_MS = 30 * 24 * 3_600_000;
/** The certificates that kubeadm no longer renews, relative to etcd's directory. The etcd listener has its own. */
const UNRENEWED = [
  [
    "../apiserver-etcd-client.crt",
    "warning",
    "the API server cannot reach kvd after that; restart it with the new one",
  ],
  ["healthcheck-client.crt", "advice", "a backup job that uses it fails after that"],
  ["server.crt", "advice", "it is required to roll back to etcd"],
  ["peer.crt", "advice", "it is required to roll back to etcd"],
] as const;

type Local = Omit<Finding, "subject">;

/** Reports nothing if the principal may not read kubeadm's configuration. */
export async function kubeadmFindings(client: Client, timeoutMs: number): Promise<readonly Finding[]> {
  const reply = await client
    .get(KUBEADM_CONFIG, { timeoutMs })
    .catch((error: unknown) => (error instanceof KvdError ? undefined : Promise.reject(error)));
  if (!/^etcd:\n +local:/m.test(new TextDecoder().decode(reply?.record?.value))) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: "kubeadm-config still specifies etcd.local",
      consequence: "kubeadm upgrade and kubeadm join --control-plane look for etcd's Pods, and fail",
      remedy:
        "kubectl -n kube-system edit cm kubeadm-config, and replace etcd.local with etcd.external (docs/guides/kubeadm.md, Reconfigure Kubernetes)",
    },
  ];
}

/** For multi-member clusters. Reports nothing unless this user may read the API server's manifest. */
export async function apiServerFindings(): Promise<readonly Finding[]> {
  const manifest = await readFile(API_SERVER_MANIFEST, "utf8").catch(() => "");
  if (!existsSync(PARKED_MANIFEST) || !/etcd-servers=https:\/\/127\.[^,\n]*$/m.test(manifest)) return [];
  return [
    {
      severity: "advice",
      subject: "this host",
      evidence: "the API server uses only the member on this machine",
      consequence: "it stops working when that member stops, or when its disk fills up",
      remedy: `list all members in ${API_SERVER_MANIFEST} (docs/guides/kubeadm.md, Reconfigure Kubernetes)`,
    },
  ];
}

/** Reports nothing unless this machine has been migrated and this user may read its files. */
export async function machineFindings(
  nowMs: number,
  machine = new Machine(packagedServices()),
): Promise<readonly Finding[]> {
  try {
    const journal = machine.journal();
    if (journal?.stage !== "moved") return [];
    const { member } = journal;
    const { ca } = machine.configOf(machine.settingsText() ?? "").tls;
    const found = [...(await ofOldEtcd(member)), ...(isKubeadms(ca) ? ofKubeadm(member, ca, nowMs) : [])];
    return found.map((finding) => ({ ...finding, subject: "this host" }));
  } catch (error) {
    if (error instanceof ProgramError) return [];
    throw error;
  }
}

async function ofOldEtcd(member: PlannedMember): Promise<readonly Local[]> {
  const stop = await stopCommandOf(member);
  const found: Local[] = [];
  if (existsSync(databasePath(member)) && !isStopped(member))
    found.push({
      severity: "critical",
      evidence: `etcd runs on ${member.data_dir}, which lacks all writes since the migration`,
      consequence: "its clients read stale data, and kvd never receives their writes",
      remedy: `${stop ?? "stop etcd"}; when etcd has stopped, restart kvd and etcd clients`,
    });
  else if (stop !== undefined)
    found.push({
      severity: "warning",
      evidence: "etcd is configured to start on this machine, although kvd has replaced it",
      consequence: "if its directory is ever emptied, it serves an empty store as soon as kvd's port is free",
      remedy: stop,
    });
  if (isUnfenced(member))
    found.push({
      severity: "warning",
      evidence: `nothing prevents etcd from starting on the old data in ${member.data_dir}`,
      consequence: "it would serve that data as soon as kvd's port is free",
      remedy: "repeat kvadm migrate run with the plan's directory on this machine; kvd keeps serving",
    });
  return found;
}

/** Undefined unless the kubelet or systemd would start an etcd with this member's directory. */
async function stopCommandOf({ data_dir }: PlannedMember): Promise<string | undefined> {
  const isOwn = async (source: string): Promise<boolean> =>
    (await readSaved(source).catch(() => undefined))?.flags.get("data-dir") === data_dir;
  if (await isOwn(KUBEADM_MANIFEST)) return `mv ${KUBEADM_MANIFEST} ${PARKED_MANIFEST}`;
  const starts = (await isEnabled(USUAL_UNIT)) && (await isOwn(USUAL_UNIT));
  return starts ? `systemctl disable --now ${USUAL_UNIT}` : undefined;
}

function ofKubeadm({ name }: PlannedMember, authority: string, nowMs: number): readonly Local[] {
  if (!existsSync(authority))
    return [
      {
        severity: "critical",
        evidence: `${authority} is missing, possibly after kubeadm reset`,
        consequence: "kvd still holds the cluster's Secrets and etcd's port, and fails at its next start",
        remedy: `restore the file, or retire ${name} (docs/guides/kubeadm.md, Reset a machine)`,
      },
    ];
  return UNRENEWED.flatMap(([file, severity, consequence]) => {
    const path = join(dirname(authority), file);
    const certificate = certificateAt(path);
    if (certificate === undefined || expiryMsOf(certificate) > nowMs + SOON_MS) return [];
    const evidence = `${path} is valid only until ${expiryDayOf(certificate)}, and kubeadm no longer renews it`;
    return { severity, evidence, consequence, remedy: renewalOf(path) };
  });
}

function certificateAt(path: string) {
  try {
    return certificatesIn(readFileSync(path, "utf8"))[0];
  } catch {
    return undefined;
  }
}

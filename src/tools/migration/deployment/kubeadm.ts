// Where kubeadm keeps etcd's files, and the commands that maintain them once kubeadm no longer does.
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname } from "node:path";

export const KUBEADM_MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";
/** The operator moves the manifest here, outside the directory that the kubelet watches. */
export const PARKED_MANIFEST = "/etc/kubernetes/etcd.yaml";

/** Whether kubeadm issued this etcd certificate. */
export function isKubeadms(path: string | undefined): path is string {
  return path !== undefined && dirname(path).endsWith("/kubernetes/pki/etcd");
}

/** How to renew one of kubeadm's certificates. With the cluster's own configuration, kubeadm would skip it. */
export function renewalOf(path: string): string {
  const name = `${isKubeadms(path) ? "etcd-" : ""}${basename(path, ".crt")}`;
  // Machines that joined after the migration lack this file, and kubeadm renews only existing certificates.
  if (!existsSync(path)) return `kubeadm init phase certs ${name} (docs/guides/kubeadm.md, Roll back)`;
  return `kubeadm certs renew ${name} --config local.yaml (docs/guides/kubeadm.md, Renew certificates)`;
}

/** The image with the etcd binaries, which kubeadm does not install on the host. */
export function etcdImage(): string | undefined {
  if (!existsSync(PARKED_MANIFEST)) return undefined;
  return /^\s*image: (\S+)$/m.exec(readFileSync(PARKED_MANIFEST, "utf8"))?.[1];
}

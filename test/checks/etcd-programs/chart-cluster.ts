import { join } from "node:path";
import { REPOSITORY } from "../../framework/repository.ts";
import { ApiServer } from "./api-server.ts";
import type { Site } from "./site.ts";

export const CHART = join(REPOSITORY, "conf/helm");
export const CHART_PROGRAMS = [
  "etcd",
  "etcdctl",
  "helm",
  "openssl",
  "kubectl",
  "kube-apiserver",
  "kube-scheduler",
  "kube-controller-manager",
];
export const PODS = "/api/v1/namespaces/default/pods";
const VOLUMES_PER_NODE = 8;

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly env: readonly { name: string; value?: string }[];
  readonly volumeMounts: readonly { name: string; mountPath: string }[];
}

export interface Pod {
  readonly metadata: { name: string; uid: string; deletionTimestamp?: string };
  readonly spec: {
    readonly nodeName?: string;
    readonly initContainers: readonly [Container];
    readonly containers: readonly [Container];
    readonly volumes: readonly { name: string; secret?: { secretName: string } }[];
  };
}

/** Replaces `kubectl exec` with the container's script from `ProcessKubelet`. */
const KUBECTL = `kubectl() {
  [ $1 = exec ] || { command kubectl "$@"; return; }
  local pod container=server
  while shift; [ $1 != -- ]; do case $1 in kvd-*) pod=$1 ;; join) container=join ;; esac; done
  sh $pod-$container.sh "\${@:2}"
}`;

/** A real API server, scheduler and controllers. The nodes have local volumes, and no kubelets. */
export class ChartCluster {
  readonly site: Site;
  readonly api: ApiServer;

  private constructor(site: Site, api: ApiServer) {
    this.site = site;
    this.api = api;
  }

  static async start(site: Site): Promise<ChartCluster> {
    site.start("apps", "etcd", "etcd --unsafe-no-fsync");
    const flags = "--etcd-servers=http://127.0.0.1:2379 --disable-admission-plugins=TaintNodesByCondition";
    const api = await ApiServer.start(site, 6443, flags);
    const common = `--kubeconfig=${api.config} --secure-port=0 --leader-elect=false`;
    const controllers = "--controllers=statefulset,persistentvolume-binder,pvc-protection,podgc";
    site.start("apps", "scheduler", "kube-scheduler", common);
    site.start("apps", "controllers", "kube-controller-manager", common, controllers);
    await api.ask("POST", "/apis/storage.k8s.io/v1/storageclasses", {
      metadata: { name: "local", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
      provisioner: "kubernetes.io/no-provisioner",
      volumeBindingMode: "WaitForFirstConsumer",
    });
    return new ChartCluster(site, api);
  }

  /** Runs a Bash script that must succeed. */
  run(script: string): Promise<string> {
    return this.site.run("apps", `env KUBECONFIG=${this.api.config} bash -eo pipefail -c`, [
      `${KUBECTL}\n${script}`,
    ]);
  }

  async pods(): Promise<readonly Pod[]> {
    return JSON.parse((await this.api.attempt("GET", PODS)).body).items;
  }

  /** Deletes a pod without waiting for a kubelet. */
  async release({ metadata: { name } }: Pod): Promise<void> {
    await this.api.attempt("DELETE", `${PODS}/${name}?gracePeriodSeconds=0`);
  }

  async addNode(name: string, size = { cpu: "1", memory: "2Gi" }): Promise<void> {
    const key = "kubernetes.io/hostname";
    const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: "In", values: [name] }] }];
    for (let index = 0; index < VOLUMES_PER_NODE; index++) {
      await this.api.ask("POST", "/api/v1/persistentvolumes", {
        metadata: { name: `${name}-${index}` },
        spec: {
          storageClassName: "local",
          accessModes: ["ReadWriteOnce"],
          capacity: { storage: "8Gi" },
          local: { path: `/disk${index}` },
          nodeAffinity: { required: { nodeSelectorTerms } },
        },
      });
    }
    await this.api.ask("POST", "/api/v1/nodes", {
      metadata: { name, labels: { [key]: name } },
      status: { allocatable: { ...size, pods: "99" } },
    });
  }
}

import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { VERSION } from "../../../src/core/base/version.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { type ChartCluster, type Container, PODS, type Pod } from "./chart-cluster.ts";
import { ADDRESSES, type Daemon } from "./site.ts";

export const PEERS = "kvd-peers.default.svc.cluster.local";
/** Put before a command, so that it resolves the pods' names. */
export const WITH_DNS = "unshare --mount sh dns.sh";
const HOSTS = ["n1", "n2", "n3"] as const;
const SYNC_MS = 1_000;
/** As the chart's preStop hook. */
const PRE_STOP_MS = 3_000;

const hostOf = ({ metadata }: Pod) => HOSTS[Number(metadata.name.at(-1))] ?? "n4";

/** Runs the chart's three pods as processes, and reports their readiness. Images are checkouts, and volumes are directories. */
export class ProcessKubelet {
  /** The pods to which the Service would send clients. */
  readonly ready = new Set<string>();
  readonly #running = new Map<string, Daemon>();
  readonly #cluster: ChartCluster;
  readonly #previous: string;

  /** `previous` is the checkout for any image tag but the current version. */
  constructor(cluster: ChartCluster, previous: string) {
    this.#cluster = cluster;
    this.#previous = previous;
    const { site } = cluster;
    site.write("hosts", HOSTS.map((host, index) => `${ADDRESSES[host]} kvd-${index}.${PEERS}\n`).join(""));
    site.write("nsswitch.conf", "hosts: files\n");
    site.write(
      "dns.sh",
      'for file in hosts nsswitch.conf; do mount --bind $file /etc/$file; done; exec "$@"',
    );
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const pods = (await this.#cluster.pods()).filter(({ spec }) => spec.nodeName !== undefined);
      await this.#writeSecrets();
      await Promise.all(
        pods.map((pod) => (pod.metadata.deletionTimestamp ? this.#stop(pod) : this.#sync(pod))),
      );
      await sleep(SYNC_MS);
    }
  }

  async #writeSecrets(): Promise<void> {
    const { api, site } = this.#cluster;
    for (const { metadata, data = {} } of await api.list(
      "/api/v1/namespaces/default/secrets?fieldSelector=type=Opaque",
    )) {
      const directory = join(site.directory, metadata.name);
      mkdirSync(directory, { recursive: true });
      for (const [name, text] of Object.entries(data)) {
        writeFileSync(`${directory}.new`, text, { encoding: "base64", mode: 0o600 });
        renameSync(`${directory}.new`, join(directory, name));
      }
    }
  }

  async #sync(pod: Pod): Promise<void> {
    const { api, site } = this.#cluster;
    const { name, uid } = pod.metadata;
    if (!this.#running.has(uid)) {
      const [init, server] = [...pod.spec.initContainers, ...pod.spec.containers].map((one) =>
        this.#commandOf(pod, one),
      );
      this.#running.set(
        uid,
        site.start("apps", name, "sh -c", [`until ${init}; do sleep 2; done; exec ${server}`]),
      );
    }
    const isReady =
      (await site.httpStatus(`--insecure https://${ADDRESSES[hostOf(pod)]}:7480/readyz`)) === 200;
    if (isReady === this.ready.has(name)) return;
    this.ready[isReady ? "add" : "delete"](name);
    const conditions = [
      { type: "Ready", status: isReady ? "True" : "False", lastTransitionTime: new Date() },
    ];
    await api.ask("PATCH", `${PODS}/${name}/status`, { status: { phase: "Running", conditions } });
  }

  async #stop(pod: Pod): Promise<void> {
    this.ready.delete(pod.metadata.name);
    await sleep(PRE_STOP_MS);
    await this.#running.get(pod.metadata.uid)?.kill("SIGTERM");
    await this.#cluster.release(pod);
  }

  /** Writes a script that runs its arguments in the container. */
  #commandOf(pod: Pod, { name, image, command, env, volumeMounts }: Container): string {
    const { site } = this.#cluster;
    const own = pod.metadata.name;
    let variables = env
      .map(({ name, value = own }) => `'${name}=${value}'`)
      .join(" ")
      .replaceAll("$(KVD_SERVER_NAME)", own);
    for (const mount of volumeMounts.filter(({ name }) => name !== "tmp")) {
      const secret = pod.spec.volumes.find(({ name }) => name === mount.name)?.secret?.secretName;
      variables = variables.replaceAll(
        `=${mount.mountPath}`,
        `=${join(site.directory, secret ?? `data-${own}`)}`,
      );
    }
    const bin = join(image.endsWith(`:${VERSION}`) ? REPOSITORY : this.#previous, "bin");
    const script = `${own}-${name}.sh`;
    site.write(
      script,
      `exec ip netns exec ${hostOf(pod)} ${WITH_DNS} env "PATH=${bin}:$PATH" ${variables} "$@"`,
    );
    return `sh ${script} ${command.join(" ")}`;
  }
}

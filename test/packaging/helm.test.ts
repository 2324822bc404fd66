// What the chart renders. `npm run check -- kubeadm --only helm` runs it on a real kubelet.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse, parseAllDocuments } from "yaml";
import { VERSION } from "../../src/core/base/version.ts";
import { isInstalled } from "../framework/processes/processes.ts";
import { REPOSITORY } from "../framework/repository.ts";

const CHART = join(REPOSITORY, "conf/helm");
const NEEDS_HELM = { skip: !isInstalled("helm") && "needs helm" };
const OPTIONS = [
  "backup.enabled=true,backup.remote=s3:bucket/kvd,backup.existingSecret=rclone,backup.encryptTo=age1key",
  "metrics.podMonitor.enabled=true,metrics.prometheusRule.enabled=true",
].join();

const yamlIn = (path: string) => parse(readFileSync(join(REPOSITORY, path), "utf8"));
const helm = (...words: readonly string[]) => spawnSync("helm", words, { encoding: "utf8" });
const template = (values: string, release = "kvd") =>
  helm("template", release, CHART, "--namespace=store", "--kube-version=1.30.0", `--set=${values}`);

function rendered(values = "", release = "kvd") {
  const { status, stdout, stderr } = template(values, release);
  if (status !== 0) throw new Error(stderr);
  return parseAllDocuments(stdout).map((document) => document.toJS());
}

const objectOf = (kind: string, values = "") => rendered(values).find((object) => object.kind === kind);
const podsOf = (values: string) =>
  rendered(values).flatMap(({ spec }) => (spec.jobTemplate?.spec ?? spec).template ?? []);
const containersOf = ({ spec }: ReturnType<typeof podsOf>[0]) => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];

t.test("the chart has kvd's version", async (t) => {
  t.has(yamlIn("conf/helm/Chart.yaml"), { version: VERSION, appVersion: VERSION });
});

t.test(
  "it passes the linter, and renders the same objects each time, without a Secret",
  NEEDS_HELM,
  async (t) => {
    for (const values of ["", OPTIONS, "tls.existingSecret=own,image.repository=example.test:5000/kvd"]) {
      t.has(helm("lint", "--strict", CHART, "--kube-version=1.30.0", `--set=${values}`), { status: 0 });
      t.strictSame(rendered(values), rendered(values));
      t.notMatch(template(values).stdout, /^kind: Secret|helm\.sh\/hook/m);
    }
  },
);

t.test("each option adds only its own objects", NEEDS_HELM, async (t) => {
  const kindsOf = (values: string) => rendered(values).map(({ kind }) => kind);
  const always = ["PodDisruptionBudget", "Service", "Service", "StatefulSet"];
  t.strictSame(kindsOf("tls.existingSecret=own"), always);
  t.strictSame(
    kindsOf(OPTIONS).sort(),
    [...always, "CronJob", "Deployment", "PodMonitor", "PrometheusRule"].sort(),
  );
  t.strictSame(objectOf("PrometheusRule", OPTIONS).spec, yamlIn("conf/prometheus-alerts.yaml"));
});

t.test(
  "every pod is restricted, has a read-only root, and runs kvd's programs without a shell",
  NEEDS_HELM,
  async (t) => {
    const pods = podsOf(OPTIONS);
    t.equal(pods.length, 3);
    for (const pod of pods) {
      const securityContext = { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } };
      t.has(pod.spec, { securityContext, automountServiceAccountToken: false });
      for (const container of containersOf(pod)) {
        t.match(container.command[0], /^(kvd|kvadm)$/);
        t.strictSame(container.securityContext, {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        });
      }
    }
  },
);

t.test("neither the server nor the backup job mounts the admin Secret", NEEDS_HELM, async (t) => {
  const holders = podsOf(`${OPTIONS},adminSecret=keys`).flatMap((pod) => {
    const volume = pod.spec.volumes.find(
      ({ secret }: { secret?: { secretName: string } }) => secret?.secretName === "keys",
    );
    return containersOf(pod).filter(({ volumeMounts }) =>
      volumeMounts.some(({ name }: { name: string }) => name === volume.name),
    );
  });
  t.strictSame(holders.map(({ name }) => name).sort(), [
    "cert-renew",
    "create-key",
    "hosts",
    "join",
    "rotate-key",
  ]);
});

t.test(
  "the Services and the disruption budget select only the members, whatever the labels",
  NEEDS_HELM,
  async (t) => {
    const values = `${OPTIONS},podLabels.app\\.kubernetes\\.io/component=server`;
    const pods = podsOf(values);
    for (const { kind, spec } of rendered(values).filter(({ kind }) => /Service|Budget|Monitor/.test(kind))) {
      const selector = Object.entries(spec.selector.matchLabels ?? spec.selector);
      const selected = pods.filter(({ metadata }) =>
        selector.every(([key, value]) => metadata.labels[key] === value),
      );
      t.strictSame(
        selected.map((pod) => pod.spec.containers[0].name),
        ["server"],
        kind,
      );
    }
  },
);

t.test("scaling restarts no pod, and the volumes outlive the release", NEEDS_HELM, async (t) => {
  const { spec } = objectOf("StatefulSet");
  t.strictSame(objectOf("StatefulSet", "replicaCount=5").spec, { ...spec, replicas: 5 });
  t.strictSame(spec.persistentVolumeClaimRetentionPolicy, { whenDeleted: "Retain", whenScaled: "Retain" });
});

t.test("the longest release name gives valid names", NEEDS_HELM, async (t) => {
  const names = rendered(OPTIONS, "a".repeat(53)).map(({ metadata }) => metadata.name);
  t.equal(Math.max(...names.map(({ length }) => length)), 52);
});

t.test("the schema refuses mistakes", NEEDS_HELM, async (t) => {
  const mistakes = {
    "replicas=5": /replicas/,
    "replicaCount=1": /replicaCount/,
    "image.repository=example.test:5000/kvd:1": /repository/,
    [`${OPTIONS},backup.encryptTo=age1...`]: /encryptTo/,
    "persistence.size=8GB": /size/,
    "tls.extraHosts={https://kvd}": /extraHosts/,
    "backup.enabled=true": /encryptTo/,
    [`${OPTIONS},backup.encryptTo=AGE-SECRET-KEY-1`]: /encryptTo/,
    [`${OPTIONS},backup.remote=/srv/backup`]: /remote/,
  };
  for (const [values, stderr] of Object.entries(mistakes))
    t.match(template(values), { status: 1, stderr }, values);
});

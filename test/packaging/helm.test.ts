// What the chart renders. `npm run check -- kubeadm --only helm` runs it on a real kubelet.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse, parseAllDocuments } from "yaml";
import { KVADM } from "../../src/cli/kvadm.ts";
import { VERSION } from "../../src/core/base/version.ts";
import { loadConfig } from "../../src/node/settings/config.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { isInstalled } from "../framework/processes/processes.ts";
import { runWith } from "../framework/processes/run-at.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";

const CHART = join(REPOSITORY, "conf/helm");
const NEEDS_HELM = { skip: !isInstalled("helm") && "needs helm" };
const OPTIONS = [
  "backup.enabled=true,backup.remote=s3:bucket/kvd,backup.existingSecret=rclone,backup.encryptTo=age1key",
  "metrics.podMonitor.enabled=true,metrics.prometheusRule.enabled=true",
].join();

const yamlIn = (path: string) => parse(readFileSync(join(REPOSITORY, path), "utf8"));
const helm = (...words: readonly string[]) => spawnSync("helm", words, { encoding: "utf8" });
const flagsFor = (values: string) => [
  "--kube-version=1.30.0",
  "--set=backup.enabled=false",
  `--set=${values}`,
];
const template = (values: string, release = "kvd") =>
  helm("template", release, CHART, "--namespace=store", ...flagsFor(values));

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
      t.has(helm("lint", "--strict", CHART, ...flagsFor(values)), { status: 0 });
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

const membersOf = (values = "") => objectOf("StatefulSet", values).spec.template.spec;
const serverVariablesOf = (values: string): Record<string, string> =>
  Object.fromEntries(
    membersOf(values).containers[0].env.map(({ name, value = "kvd-0" }: Record<string, string>) => [
      name,
      value.replace("$(KVD_SERVER_NAME)", "kvd-0"),
    ]),
  );
const tlsOf = (values: string, flags = {}) =>
  loadConfig({ file: undefined, environment: serverVariablesOf(values), flags }).config.tls;

t.test("the issuer of the server certificate names users only after an opt-in", NEEDS_HELM, async (t) => {
  t.equal(tlsOf("tls.existingSecret=own").ca, undefined);
  t.equal(tlsOf("tls.existingSecret=own,tls.trustClientCertificates=true").ca, "/etc/kvd/tls/ca.crt");
  t.strictSame(rendered("tls.trustClientCertificates=true"), rendered());
});

t.test("only the guide's names are required, and only of the user's certificate", NEEDS_HELM, async (t) => {
  const own = "tls.existingSecret=own,tls.extraHosts={kvd.example}";
  t.strictSame(tlsOf(own).requiredHosts, ["kvd.store.svc", "kvd-0.kvd-peers.store.svc.cluster.local"]);
  t.strictSame(tlsOf(own, { "tls.required_hosts": "other" }).requiredHosts, ["other"]);
  t.notMatch(template("tls.extraHosts={kvd.example}").stdout, "REQUIRED_HOSTS");
});

t.test("spreading is a preference, unless the user requires it", NEEDS_HELM, async (t) => {
  const spread = (index: number, fields: string) =>
    fields.split(" ").map((field) => `topologySpreadConstraints[${index}].${field}`);
  const nodes = spread(
    0,
    "topologyKey=kubernetes.io/hostname maxSkew=1 whenUnsatisfiable=DoNotSchedule nodeTaintsPolicy=Honor",
  );
  const zones = spread(
    1,
    "topologyKey=topology.kubernetes.io/zone maxSkew=1 whenUnsatisfiable=ScheduleAnyway",
  );
  t.notMatch(template("").stdout, /DoNotSchedule|requiredDuringScheduling/);
  const reused = `${nodes},${zones},tls.renewalResources=null,tls.trustClientCertificates=null`;
  t.strictSame(rendered(reused), rendered(), "the values of 0.10.0 give the current defaults");
  t.has(membersOf(`${nodes}`).topologySpreadConstraints, [{ whenUnsatisfiable: "DoNotSchedule" }]);
  t.strictSame(membersOf("topologySpreadConstraints=null").affinity, {});
  const preferred = "preferredDuringSchedulingIgnoredDuringExecution";
  const own = `affinity.podAntiAffinity.${preferred}[0].weight=7,affinity.nodeAffinity.${preferred}[0].weight=8`;
  t.has(membersOf(own).affinity, {
    podAntiAffinity: { [preferred]: [{ weight: 7 }, { weight: 100 }, { weight: 100 }] },
    nodeAffinity: { [preferred]: [{ weight: 8 }] },
  });
});

t.test("values set the resources of every container", NEEDS_HELM, async (t) => {
  const limits = ["resources", "backup.resources", "tls.renewalResources"].map(
    (key) => `${key}.limits.cpu=2`,
  );
  for (const { name, resources } of podsOf(`${OPTIONS},${limits}`).flatMap(containersOf))
    t.equal(resources.limits.cpu, 2, name);
});

t.test("the longest release name gives valid names", NEEDS_HELM, async (t) => {
  const names = rendered(OPTIONS, "a".repeat(53)).map(({ metadata }) => metadata.name);
  t.equal(Math.max(...names.map(({ length }) => length)), 52);
});

t.test("the user must state whether there is a backup", NEEDS_HELM, async (t) => {
  t.match(helm("template", "kvd", CHART, "--kube-version=1.30.0"), {
    status: 1,
    stderr: /backup\.enabled=false to run without a backup/,
  });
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

t.test("the jobs' commands succeed in every new pod, and log no token", NEEDS_HELM, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true });
  const access = { KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile };
  const jobs = podsOf(OPTIONS)
    .flatMap(containersOf)
    .filter(({ command }) => ["key", "cert"].includes(command[1]));
  t.equal(jobs.length, 4);
  for (const tmp of [tempDirectory(t), tempDirectory(t)]) {
    for (const { name, command, args, env } of jobs) {
      const words = [...command.slice(1), ...args].map((word) => word.replace("=/tmp/", `=${tmp}/`));
      const own = Object.fromEntries(env.map(({ name, value }: Record<string, string>) => [name, value]));
      const { status, stdout, stderr } = await runWith(KVADM, words, { ...own, ...access });
      t.equal(status, 0, `${name} ${stderr}`);
      t.notMatch(stdout + stderr, /helm-backup\.[\w-]{43}/);
    }
    const backup = ["backup", "run", "--name=helm", `--to=${tmp}/backup`];
    t.has(await runWith(KVADM, backup, { ...access, KVD_KEY_FILE: `${tmp}/backup.key` }), { status: 0 });
  }
  const rotate = ["key", "rotate", "helm-backup", "--quiet"];
  t.has(await runWith(KVADM, rotate, { ...access, KVD_DISCARD_TOKEN: "true" }), { status: 2 });
});

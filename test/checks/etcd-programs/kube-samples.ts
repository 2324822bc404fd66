// A few objects of each built-in kind. The check changes every simple field by itself, so a sample needs only the fields
// that are required, those that are objects or lists, and those that are valid only together.
import type { Fields } from "../../../src/tools/kube/objects/tree.ts";

const labels = { app: "web" };
const selector = { matchLabels: labels };
const otherSelector = { matchExpressions: [{ key: "app", operator: "Exists" }] };
const containers = [{ name: "web", image: "web" }];
const template = { metadata: { labels }, spec: { containers } };
const jobTemplate = { metadata: { labels }, spec: { containers, restartPolicy: "Never" } };
const nodeSelectorTerms = [{ matchExpressions: [{ key: "zone", operator: "In", values: ["a"] }] }];
const placed = {
  ...jobTemplate.spec,
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  tolerations: [{ operator: "Exists" }],
  schedulingGates: [{ name: "wait" }],
};
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const devices = { requests: [{ name: "gpu", exactly: { deviceClassName: "gpu" } }] };
const ports = [{ port: 80, nodePort: 30_080 }];
const local = { type: "LoadBalancer", externalTrafficPolicy: "Local", ports, clusterIP: "10.96.0.50" };
const rules = [{ apiGroups: [""], resources: ["pods"], verbs: ["get"] }];
const subjects = [{ kind: "Group", name: "staff" }];
const resourceRules = [
  { apiGroups: ["none.example.com"], apiVersions: ["v1"], resources: ["none"], operations: ["CREATE"] },
];
const webhooks = [
  {
    name: "a.example.com",
    clientConfig: { url: "https://127.0.0.1:1" },
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
  },
];

/** One sample for each variant, which adds to the common fields of the spec. */
const specs = (common: Fields, ...variants: readonly Fields[]): readonly Fields[] =>
  [{}, ...variants].map((variant) => ({ spec: { ...common, ...variant } }));
const workloads = (...variants: readonly Fields[]) =>
  specs({ selector, template }, { selector: otherSelector }, ...variants);
const bindings = ["view", "edit"].map((name) => ({ roleRef: { kind: "ClusterRole", name }, subjects }));

/** By kind. `request` is a request for a certificate, in base64. */
export const samplesOf = (request: string): Readonly<Record<string, readonly Fields[]>> => ({
  APIService: specs({ group: "example.org", version: "v1", groupPriorityMinimum: 100, versionPriority: 1 }),
  CertificateSigningRequest: specs({ request, signerName: "example.com/signer", usages: ["client auth"] }),
  ClusterRole: [{ rules }],
  ClusterRoleBinding: bindings,
  ConfigMap: [{ data: { a: "1" } }, { data: { a: "1" }, immutable: true }],
  ControllerRevision: [1, 2].map((a) => ({ revision: 1, data: { a } })),
  CronJob: specs({ schedule: "@daily", jobTemplate: { spec: { template: jobTemplate } } }),
  CSIDriver: specs({}, { tokenRequests: [{ audience: "a" }] }, { volumeLifecycleModes: ["Ephemeral"] }),
  CSINode: specs({ drivers: [{ name: "disk", nodeID: "a" }] }, { drivers: [] }),
  CSIStorageCapacity: [{ storageClassName: "fast", nodeTopology: selector, capacity: "1Gi" }],
  CustomResourceDefinition: specs(
    {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "samples", kind: "Sample" },
      versions: [
        { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } },
      ],
    },
    { scope: "Cluster" },
  ),
  DaemonSet: workloads(),
  Deployment: workloads(),
  DeviceClass: specs({ selectors: [{ cel: { expression: "true" } }] }),
  Endpoints: [{ subsets: [{ addresses: [{ ip: "10.1.0.1" }] }] }],
  EndpointSlice: [{ addressType: "IPv4", endpoints: [] }],
  FlowSchema: specs({ priorityLevelConfiguration: { name: "catch-all" } }),
  HorizontalPodAutoscaler: specs({
    scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
    maxReplicas: 3,
  }),
  Ingress: specs({ defaultBackend: { service: { name: "web", port: { number: 80 } } } }),
  IngressClass: specs({ controller: "example.com/a" }, { parameters: { kind: "Settings", name: "a" } }),
  Job: specs(
    { manualSelector: true, selector, template: jobTemplate },
    { selector: otherSelector },
    { managedBy: "example.com/queue" },
    { podFailurePolicy: { rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }] } },
    { suspend: true },
    { suspend: true, template: { ...jobTemplate, spec: placed } },
    { completionMode: "Indexed", completions: 2, parallelism: 2 },
    { completionMode: "Indexed", completions: 3, parallelism: 3 },
    {
      completionMode: "Indexed",
      completions: 2,
      parallelism: 2,
      successPolicy: { rules: [{ succeededCount: 1 }] },
    },
  ),
  LimitRange: specs({ limits: [{ type: "PersistentVolumeClaim", max: { storage: "9Gi" } }] }),
  MutatingWebhookConfiguration: [{ webhooks }],
  NetworkPolicy: specs({ podSelector: selector }),
  Node: specs(
    {},
    { podCIDR: "10.1.0.0/24" },
    { podCIDR: "10.2.0.0/24" },
    { providerID: "a" },
    { taints: [{ key: "a", effect: "NoSchedule" }] },
  ),
  PodDisruptionBudget: specs({ selector, minAvailable: 1 }),
  PodTemplate: [{ template }],
  PriorityClass: [{ value: 1 }],
  PriorityLevelConfiguration: specs({ type: "Limited", limited: { limitResponse: { type: "Reject" } } }),
  ReplicaSet: workloads(),
  ReplicationController: specs({ selector: labels, template }),
  ResourceClaim: specs({ devices }),
  ResourceClaimTemplate: specs({ spec: { devices } }),
  ResourceQuota: specs(
    { hard: { pods: "9" } },
    { scopes: ["BestEffort"] },
    { scopeSelector: { matchExpressions: [{ scopeName: "BestEffort", operator: "Exists" }] } },
  ),
  ResourceSlice: specs({
    driver: "gpu.example.com",
    nodeName: "a",
    pool: { name: "a", generation: 1, resourceSliceCount: 1 },
  }),
  Role: [{ rules }],
  RoleBinding: bindings,
  RuntimeClass: [
    { handler: "runc" },
    { handler: "runc", overhead: { podFixed: { cpu: "1" } }, scheduling: { nodeSelector: labels } },
  ],
  Secret: [{ data: { a: "YQ==" } }, { data: { a: "YQ==" }, immutable: true }],
  Service: [
    ...specs(
      { clusterIP: "10.96.0.50", ports: [{ port: 80 }] },
      { clusterIP: "10.96.0.51" },
      { clusterIP: "None" },
      ...["fd00::50", "fd00::51"].map((ip) => ({
        clusterIPs: ["10.96.0.50", ip],
        ipFamilyPolicy: "RequireDualStack",
      })),
      { type: "NodePort", ports },
      { type: "NodePort", ports, externalTrafficPolicy: "Local" },
      { type: "LoadBalancer", ports },
      { type: "LoadBalancer", ports, loadBalancerClass: "example.com/a" },
      ...[30_081, 30_082].map((healthCheckNodePort) => ({ ...local, healthCheckNodePort })),
    ),
    { spec: { type: "ExternalName", externalName: "example.com" } },
  ],
  ServiceAccount: [{ imagePullSecrets: [{ name: "a" }] }],
  ServiceCIDR: specs(
    { cidrs: ["10.97.0.0/24"] },
    { cidrs: ["10.98.0.0/24"] },
    { cidrs: ["10.97.0.0/24", "fd01::/112"] },
  ),
  StatefulSet: workloads(
    { volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }] },
    { ordinals: { start: 1 } },
  ),
  StorageClass: [
    { provisioner: "disk" },
    { provisioner: "disk", allowedTopologies: [{ matchLabelExpressions: [{ key: "zone", values: ["a"] }] }] },
  ],
  ValidatingAdmissionPolicy: specs({
    matchConstraints: { resourceRules },
    validations: [{ expression: "true" }],
  }),
  ValidatingAdmissionPolicyBinding: specs({ policyName: "none", validationActions: ["Warn"] }),
  ValidatingWebhookConfiguration: [{ webhooks }],
  VolumeAttachment: specs({ attacher: "disk", nodeName: "a", source: { persistentVolumeName: "a" } }),
  VolumeAttributesClass: [{ driverName: "disk", parameters: { a: "1" } }],
});

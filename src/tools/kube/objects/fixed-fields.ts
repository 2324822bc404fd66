import { DEFINITIONS, isPlainData, SERVICES } from "./names.ts";
import { at, type Fields, listAt, type Tree, textAt } from "./tree.ts";

type Path = readonly string[];

/**
 * Immutable fields, by resource. `!` marks an exception, and `?` marks a field that may be set once. The `kube-fields` part
 * of the `etcd-programs` check compares this table with a real API server.
 */
const FIXED: Readonly<Record<string, string>> = {
  certificatesigningrequests: "spec",
  clusterrolebindings: "roleRef",
  controllerrevisions: "data",
  csidrivers: "spec.attachRequired spec.volumeLifecycleModes",
  csistoragecapacities: "nodeTopology storageClassName",
  daemonsets: "spec.selector",
  deployments: "spec.selector",
  endpointslices: "addressType",
  ingressclasses: "spec.controller",
  minions: "?spec.podCIDR ?spec.podCIDRs ?spec.providerID spec.externalID",
  priorityclasses: "value preemptionPolicy",
  replicasets: "spec.selector",
  resourceclaims: "spec",
  resourceclaimtemplates: "spec",
  resourcequotas: "spec.scopes",
  resourceslices: "spec.driver spec.nodeName spec.pool.name",
  rolebindings: "roleRef",
  runtimeclasses: "handler",
  secrets: "type",
  statefulsets: "spec.selector spec.serviceName spec.volumeClaimTemplates spec.podManagementPolicy",
  storageclasses: "provisioner parameters reclaimPolicy volumeBindingMode",
  volumeattachments: "spec",
  volumeattributesclasses: "driverName parameters",
  [DEFINITIONS]: "spec.scope spec.names.kind",
};

const FIXED_IN_JOB =
  "spec.selector spec.template spec.completionMode spec.podFailurePolicy spec.successPolicy spec.backoffLimitPerIndex spec.managedBy";
/** A scheduler may change these while a Job waits for its first start. */
const PLACEMENT = ["metadata.labels", "metadata.annotations"]
  .concat(
    ["nodeSelector", "tolerations", "schedulingGates", "affinity.nodeAffinity"].map((name) => `spec.${name}`),
  )
  .map((field) => `!spec.template.${field}`)
  .join(" ");

/** The first immutable field that updating a built-in object to `wanted` would change. */
export function firstFixed(
  resource: string,
  current: Fields,
  wanted: Fields,
  paths: readonly Path[],
): Path | undefined {
  if (isPlainData(resource) && at(current, "immutable") === true)
    return paths.find(([top]) => top !== "metadata");
  if (resource === "csinodes") {
    // A driver may be added or removed, but not changed.
    const has = (node: Fields, item?: string): boolean =>
      listAt(node, "spec", "drivers").some((driver) => `[${textAt(driver, "name")}]` === item);
    return paths.find(([top, , item]) => top === "spec" && has(current, item) && has(wanted, item));
  }
  const fields = fixedFieldsOf(resource, current, wanted).split(" ");
  return paths.find((path) => {
    const field = fields.findLast((one) => namesOf(one).every((name, depth) => path[depth] === name));
    if (field === undefined || field.startsWith("!")) return false;
    return !field.startsWith("?") || at(current, ...namesOf(field)) !== undefined;
  });
}

function namesOf(field: string): Path {
  return field.replace(/^[!?]/, "").split(".");
}

/** For some kinds, which fields are immutable depends on the other fields. */
function fixedFieldsOf(resource: string, current: Fields, wanted: Fields): string {
  const [is, was] = [at(current, "spec"), at(wanted, "spec")];
  const both = (name: string, value: Tree): boolean => at(is, name) === value && at(was, name) === value;
  const onlyIf = (fields: Readonly<Record<string, boolean>>): string =>
    Object.keys(fields)
      .filter((field) => fields[field])
      .join(" ");
  if (resource === "jobs")
    return onlyIf({
      [FIXED_IN_JOB]: true,
      "spec.completions": !(
        both("completionMode", "Indexed") && at(was, "completions") === at(was, "parallelism")
      ),
      [PLACEMENT]: at(is, "suspend") === true && at(current, "status", "startTime") === undefined,
    });
  if (resource === "servicecidrs") return listAt(is, "cidrs").length > 1 ? "spec" : "spec.cidrs.[0]";
  if (resource !== SERVICES) return FIXED[resource] ?? "";
  const hasAddress = at(is, "type") !== "ExternalName" && at(was, "type") !== "ExternalName";
  const isBalancer = both("type", "LoadBalancer");
  return onlyIf({
    "spec.clusterIP": hasAddress,
    "spec.clusterIPs.[1]": hasAddress && [is, was].every((spec) => listAt(spec, "clusterIPs").length > 1),
    "spec.loadBalancerClass": isBalancer,
    "spec.healthCheckNodePort": isBalancer && both("externalTrafficPolicy", "Local"),
  });
}

/** Whether the CRD schema has a transition rule for this field. kvd cannot evaluate such rules. */
export function hasTransitionRule(schema: Tree | undefined, [name, ...rest]: Path): boolean {
  if (schema === undefined) return false;
  const rules = listAt(schema, "x-kubernetes-validations").map((rule) => textAt(rule, "rule") ?? "");
  const covers = (rule: string): boolean =>
    name === undefined
      ? rule.includes("oldSelf")
      : /oldSelf(?!\.\??\w+\b(?!\())/.test(rule) || rule.replaceAll("?", "").includes(`oldSelf.${name}`);
  if (rules.some(covers)) return true;
  if (name === undefined) return false;
  const inner = name.startsWith("[") ? at(schema, "items") : at(schema, "properties", name);
  return hasTransitionRule(inner ?? at(schema, "additionalProperties"), rest);
}

import { DEFINITIONS, isPlainData, SERVICES } from "./names.ts";
import { at, type Fields, listAt, type Tree, textAt } from "./tree.ts";

type Path = readonly string[];

/** By folder, the fields that the API server lets no update change once they are set. */
const FIXED: Readonly<Record<string, string>> = {
  certificatesigningrequests: "spec",
  clusterrolebindings: "roleRef",
  controllerrevisions: "data",
  csidrivers: "spec.attachRequired spec.volumeLifecycleModes",
  daemonsets: "spec.selector",
  deployments: "spec.selector",
  ingressclasses: "spec.controller",
  jobs: "spec.selector spec.template spec.completionMode spec.podFailurePolicy spec.managedBy",
  minions: "spec.podCIDR spec.podCIDRs spec.providerID",
  priorityclasses: "value preemptionPolicy",
  replicasets: "spec.selector",
  resourceclaims: "spec",
  resourcequotas: "spec.scopes",
  rolebindings: "roleRef",
  runtimeclasses: "handler",
  secrets: "type",
  servicecidrs: "spec",
  statefulsets: "spec.selector spec.serviceName spec.volumeClaimTemplates spec.podManagementPolicy",
  storageclasses: "provisioner parameters reclaimPolicy volumeBindingMode",
  volumeattachments: "spec",
  [DEFINITIONS]: "spec.scope spec.names.kind",
  [SERVICES]: "spec.clusterIP spec.loadBalancerClass spec.healthCheckNodePort",
};

/** Whether the API server refuses to change this field of a built-in object. */
export function isFixed(folder: string, current: Fields, path: Path): boolean {
  if (isPlainData(folder) && at(current, "immutable") === true) return path[0] !== "metadata";
  return (FIXED[folder]?.split(" ") ?? [])
    .map((field) => field.split("."))
    .some(
      (field) => field.every((name, depth) => path[depth] === name) && at(current, ...field) !== undefined,
    );
}

/** Whether a rule in a definition's schema compares this field with its earlier value. kvd cannot evaluate such a rule. */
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

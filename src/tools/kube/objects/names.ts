import { KINDS } from "./schema.generated.ts";

/** The default of the API server's `--etcd-prefix`. */
export const REGISTRY = "/registry/";
export const NAMESPACES = "namespaces";
export const PODS = "pods";
export const CLAIMS = "persistentvolumeclaims";
export const VOLUMES = "persistentvolumes";
export const SERVICES = "services/specs";
export const API_SERVICES = "apiregistration.k8s.io/apiservices";
export const DEFINITIONS = "apiextensions.k8s.io/customresourcedefinitions";

/** An object has the key `ROOT/RESOURCE/[NAMESPACE/]NAME`. For a custom kind, the resource is `GROUP/PLURAL`. */
export interface ObjectName {
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Kind {
  readonly resource: string;
  readonly isNamespaced: boolean;
  /** Lowercase kubectl names, singular first. */
  readonly words: readonly string[];
}

/** The kinds whose resource is not their plural. */
const RESOURCES: Readonly<Record<string, string>> = {
  apiservice: API_SERVICES,
  customresourcedefinition: DEFINITIONS,
  endpoints: "services/endpoints",
  ingress: "ingress",
  node: "minions",
  replicationcontroller: "controllers",
  service: SERVICES,
};

const SHORT_NAMES: Readonly<Record<string, string>> = {
  certificatesigningrequest: "csr",
  configmap: "cm",
  cronjob: "cj",
  customresourcedefinition: "crd crds",
  daemonset: "ds",
  deployment: "deploy",
  endpoints: "ep",
  event: "ev",
  horizontalpodautoscaler: "hpa",
  ingress: "ing",
  ipaddress: "ip",
  limitrange: "limits",
  namespace: "ns",
  networkpolicy: "netpol",
  node: "no",
  persistentvolume: "pv",
  persistentvolumeclaim: "pvc",
  pod: "po",
  poddisruptionbudget: "pdb",
  priorityclass: "pc",
  replicaset: "rs",
  replicationcontroller: "rc",
  resourcequota: "quota",
  service: "svc",
  serviceaccount: "sa",
  statefulset: "sts",
  storageclass: "sc",
  volumeattributesclass: "vac",
};

/** Keyed by resource. */
export const BUILT_IN_KINDS: ReadonlyMap<string, Kind> = new Map(
  Object.entries({ ...KINDS, APIService: false, CustomResourceDefinition: false }).map(
    ([kind, isNamespaced]) => {
      const singular = kind.toLowerCase();
      const plural = `${singular.replace(/s$/, "se").replace(/y$/, "ie")}s`;
      const resource = RESOURCES[singular] ?? plural;
      return [
        resource,
        { resource, isNamespaced, words: [singular, plural, ...(SHORT_NAMES[singular]?.split(" ") ?? [])] },
      ];
    },
  ),
);

/** `path` is a key without its root. Undefined if it names no object. */
export function nameAt(path: string): ObjectName | undefined {
  const [, resource, namespace, name] =
    /^((?:services\/|[^/.]*\.[^/]*\/)?[^/]+)\/(?:([^/]+)\/)?([^/]+)$/.exec(path) ?? [];
  return resource === undefined || name === undefined ? undefined : { resource, namespace, name };
}

export function pathOf({ resource, namespace, name }: ObjectName): string {
  return namespace === undefined ? `${resource}/${name}` : `${resource}/${namespace}/${name}`;
}

/** A kubectl resource name, such as `deployment/web` or `widgets.example.com/first`. */
export function labelOf({ resource, name }: ObjectName): string {
  return `${BUILT_IN_KINDS.get(resource)?.words[0] ?? definitionOf(resource) ?? resource}/${name}`;
}

/** The label, with the namespace if there is one. */
export function fullLabelOf(name: ObjectName): string {
  return name.namespace === undefined ? labelOf(name) : `${labelOf(name)} -n ${name.namespace}`;
}

/** The CRD name, if this is a custom resource. */
export function definitionOf(resource: string): string | undefined {
  const [group, plural] = resource.split("/");
  return plural === undefined || BUILT_IN_KINDS.has(resource) ? undefined : `${plural}.${group}`;
}

/** A namespace is considered to contain itself. */
export function namespaceOf({ resource, namespace, name }: ObjectName): string | undefined {
  return resource === NAMESPACES ? name : namespace;
}

/** Whether the resource has only heartbeats, events, or the API server's records of addresses and ports. */
export function isTransient(resource: string): boolean {
  return ["events", "leases", "masterleases", "peerserverleases", "ranges", "ipaddresses"].includes(resource);
}

/** Whether the resource's objects are data only, with no generation or status. */
export function isPlainData(resource: string): boolean {
  return resource === "secrets" || resource === "configmaps";
}

/** Whether this is a namespace or CRD, whose deletion cascades to other objects. */
export function hasContents({ resource }: ObjectName): boolean {
  return resource === NAMESPACES || resource === DEFINITIONS;
}

/** The paths of an object's namespace and CRD. */
export function homesOf({ resource, namespace }: ObjectName): readonly string[] {
  const definition = definitionOf(resource);
  return [
    ...(namespace ? [`${NAMESPACES}/${namespace}`] : []),
    ...(definition ? [`${DEFINITIONS}/${definition}`] : []),
  ];
}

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

/** An object has the key `ROOT/FOLDER/[NAMESPACE/]NAME`. The folder of a custom resource is `GROUP/PLURAL`. */
export interface ObjectName {
  readonly folder: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Kind {
  readonly folder: string;
  readonly isNamespaced: boolean;
  /** Lowercase kubectl names, singular first. */
  readonly words: readonly string[];
}

/** The kinds whose folder is not their plural. */
const FOLDERS: Readonly<Record<string, string>> = {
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

/** Keyed by folder. */
export const BUILT_IN_KINDS: ReadonlyMap<string, Kind> = new Map(
  Object.entries({ ...KINDS, APIService: false, CustomResourceDefinition: false }).map(
    ([kind, isNamespaced]) => {
      const singular = kind.toLowerCase();
      const plural = `${singular.replace(/s$/, "se").replace(/y$/, "ie")}s`;
      const folder = FOLDERS[singular] ?? plural;
      return [
        folder,
        { folder, isNamespaced, words: [singular, plural, ...(SHORT_NAMES[singular]?.split(" ") ?? [])] },
      ];
    },
  ),
);

/** `path` is a key without its root. Undefined if it names no object. */
export function nameAt(path: string): ObjectName | undefined {
  const [, folder, namespace, name] =
    /^((?:services\/|[^/.]*\.[^/]*\/)?[^/]+)\/(?:([^/]+)\/)?([^/]+)$/.exec(path) ?? [];
  return folder === undefined || name === undefined ? undefined : { folder, namespace, name };
}

export function pathOf({ folder, namespace, name }: ObjectName): string {
  return namespace === undefined ? `${folder}/${name}` : `${folder}/${namespace}/${name}`;
}

/** A kubectl resource name, such as `deployment/web` or `widgets.example.com/first`. */
export function labelOf({ folder, name }: ObjectName): string {
  return `${BUILT_IN_KINDS.get(folder)?.words[0] ?? definitionOf(folder) ?? folder}/${name}`;
}

/** The label, with the namespace if there is one. */
export function fullLabelOf(name: ObjectName): string {
  return name.namespace === undefined ? labelOf(name) : `${labelOf(name)} -n ${name.namespace}`;
}

/** The CRD name, if the folder belongs to a custom resource. */
export function definitionOf(folder: string): string | undefined {
  const [group, plural] = folder.split("/");
  return plural === undefined || BUILT_IN_KINDS.has(folder) ? undefined : `${plural}.${group}`;
}

/** A namespace is considered to contain itself. */
export function namespaceOf({ folder, namespace, name }: ObjectName): string | undefined {
  return folder === NAMESPACES ? name : namespace;
}

/** Whether the folder has only heartbeats, events, or the API server's records of addresses and ports. */
export function isTransient(folder: string): boolean {
  return ["events", "leases", "masterleases", "peerserverleases", "ranges", "ipaddresses"].includes(folder);
}

/** Whether the folder's objects are data only, with no generation or status. */
export function isPlainData(folder: string): boolean {
  return folder === "secrets" || folder === "configmaps";
}

/** Whether this is a namespace or CRD, whose deletion cascades to other objects. */
export function hasContents({ folder }: ObjectName): boolean {
  return folder === NAMESPACES || folder === DEFINITIONS;
}

/** The paths of an object's namespace and CRD. */
export function homesOf({ folder, namespace }: ObjectName): readonly string[] {
  const definition = definitionOf(folder);
  return [
    ...(namespace ? [`${NAMESPACES}/${namespace}`] : []),
    ...(definition ? [`${DEFINITIONS}/${definition}`] : []),
  ];
}

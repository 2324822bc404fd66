import { misuse } from "../../../client/arguments/misuse.ts";
import { hinted } from "../../../core/base/program-error.ts";
import { helmRecordOf } from "../objects/helm.ts";
import { labelTest } from "../objects/labels.ts";
import { fullLabelOf, homesOf, namespaceOf, type ObjectName, pathOf } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { type Fields, textAt } from "../objects/tree.ts";
import { matches, type Registry, selectorOf } from "./registry.ts";

const NAMED_TARGETS_MAX = 3;

/** The objects selected for a restore. Their dependents are included. */
export interface Scope {
  /** A human-readable description. */
  readonly label: string;
  /** Explicitly named objects. Empty for a label selector or release. */
  readonly targets: readonly ObjectName[];
  /** The common namespace of all namespaced objects, if any. */
  readonly namespace: string | undefined;
  /** Whether matching depends on object contents. */
  readonly readsValues: boolean;
  /** The Helm release name, if the scope is a release. */
  readonly release?: string;
  /** Why its deletion time may be wrong, and how to fix that. */
  readonly risk?: string;
  has(name: ObjectName, object: Fields | undefined): boolean;
}

/** A command line, as in kubectl and helm. */
export interface TypedScope {
  /** `KIND/NAME...` or `KIND NAME...`. With `labels`, at most one `KIND[,KIND...]`. With `release`, none. */
  readonly words: readonly string[];
  readonly namespace?: string | undefined;
  readonly labels?: string | undefined;
  readonly release?: string | undefined;
}

/** The namespace is `default` unless another is named. Throws `bad_request`. */
export async function scopeOf(registry: Registry, typed: TypedScope): Promise<Scope> {
  const { words, namespace = "default", labels, release } = typed;
  if (release !== undefined) return releaseScope(release, namespace);
  if (labels !== undefined) return labelScope(registry, words, labels, namespace);
  const [first = "", ...names] = words;
  const objects = first.includes("/") ? words : names.map((name) => `${first}/${name}`);
  const targets: ObjectName[] = [];
  for (const object of objects) {
    const { resource, name, ...place } = await selectorOf(registry, { object, namespace });
    if (resource !== undefined && name !== undefined) targets.push({ resource, name, ...place });
  }
  if (targets.length > 0 && targets.length === objects.length) return scopeOfTargets(targets);
  const message = "specify one or more objects as KIND/NAME, such as namespace/shop or deployment/web";
  throw hinted("scope", misuse(message));
}

export function scopeOfTargets(targets: readonly ObjectName[]): Scope {
  const paths = new Set(targets.map(pathOf));
  const [namespace, ...others] = new Set(targets.map(namespaceOf));
  const labels = targets.slice(0, NAMED_TARGETS_MAX).map(fullLabelOf).join(", ");
  const more = targets.length - NAMED_TARGETS_MAX;
  return {
    label: visible(more > 0 ? `${labels} and ${more} more` : labels),
    targets,
    namespace: others.length === 0 ? namespace : undefined,
    readsValues: false,
    has: (name) => [pathOf(name), ...homesOf(name)].some((path) => paths.has(path)),
  };
}

/** Throws `bad_request`. */
export function labelTestOf(selector: string): (object: Fields | undefined) => boolean {
  const test = labelTest(selector);
  if (test !== undefined) return test;
  throw misuse(`'${visible(selector)}' is not a label selector, such as app=web,tier!=cache`);
}

async function labelScope(
  registry: Registry,
  words: readonly string[],
  labels: string,
  namespace: string,
): Promise<Scope> {
  const test = labelTestOf(labels);
  const kinds = await Promise.all(
    (words[0]?.split(",") ?? [undefined]).map((object) => selectorOf(registry, { object, namespace })),
  );
  return {
    label: visible(`${words[0] ?? "objects"} with ${labels} -n ${namespace}`),
    targets: [],
    namespace,
    readsValues: true,
    has: (name, object) => kinds.some((kind) => matches(kind, name)) && test(object),
  };
}

/** Helm annotates the objects of a release, in any namespace, and keeps a record of each revision. */
function releaseScope(release: string, namespace: string): Scope {
  const noted = (object: Fields | undefined, what: string) =>
    textAt(object, "metadata", "annotations", `meta.helm.sh/release-${what}`);
  return {
    label: visible(`release ${release} -n ${namespace}`),
    targets: [],
    namespace: undefined,
    readsValues: true,
    release,
    has: (name, object) =>
      (noted(object, "name") === release && noted(object, "namespace") === namespace) ||
      (name.namespace === namespace && helmRecordOf(name)?.release === release),
  };
}

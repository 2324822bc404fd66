import { misuse } from "../../../client/arguments/misuse.ts";
import type { Client } from "../../../client/client.ts";
import type { Job } from "../../../core/base/job.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import {
  BUILT_IN_KINDS,
  DEFINITIONS,
  isTransient,
  type Kind,
  nameAt,
  namespaceOf,
  type ObjectName,
  pathOf,
} from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { at, listAt, type Tree, textAt } from "../objects/tree.ts";

const BUILT_IN_GROUP = /^(|apps|batch|policy|autoscaling|.*\.k8s\.io)$/;
/** As in `deployments.v1.apps`. The name of a custom group may begin like this too. */
const VERSION = /^v\d+((alpha|beta)\d+)?\./;

/** The client read methods that a snapshot file can also serve. */
export interface KeyReader {
  get(
    key: string,
    options: { readonly signal: AbortSignal },
  ): Promise<{ readonly record?: KeyRecord | undefined }>;
  /** In ascending order. */
  scan(options: { readonly prefix: string; readonly signal: AbortSignal }): AsyncIterable<StoredKey>;
}

export interface StoredKey {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
}

/** The keys of one Kubernetes cluster, and the job that reads them. */
export interface Registry<Reader extends KeyReader = KeyReader> extends Job {
  readonly client: Reader;
  /** The prefix of all these keys. It ends in a slash. */
  readonly root: string;
}

/** A registry in a live cluster, which has history and accepts writes. */
export type Cluster = Registry<Client>;

/** An object selector. An undefined field matches everything. */
export type Selector = { readonly [Part in keyof ObjectName]: ObjectName[Part] | undefined };

/** As in kubectl: `KIND` or `KIND/NAME`, and the value of `-n`. */
export type Typed = Readonly<Record<"object" | "namespace", string | undefined>>;

/** An owner reference. `kind` is in lower case, and the core group is empty. */
export type Reference = Readonly<Record<"group" | "kind" | "name" | "uid", string>>;

export function referenceOf(entry: Tree): Reference {
  const text = (field: string): string => textAt(entry, field) ?? "";
  const group = text("apiVersion").replace(/\/?[^/]*$/, "");
  return { group, kind: text("kind").toLowerCase(), name: text("name"), uid: text("uid") };
}

export function keyOf({ root }: Registry, name: ObjectName): string {
  return root + pathOf(name);
}

export function nameOf({ root }: Registry, key: Uint8Array): ObjectName | undefined {
  return nameAt(utf8Text(key)?.slice(root.length) ?? "");
}

export async function recordOf(registry: Registry, name: ObjectName): Promise<KeyRecord | undefined> {
  return (await registry.client.get(keyOf(registry, name), { signal: registry.signal })).record;
}

/** The objects matching a selector, in key order. */
export async function* objectsOf(
  registry: Registry,
  selector: Partial<Selector>,
): AsyncGenerator<{ readonly name: ObjectName; readonly record: KeyRecord }> {
  const { root } = registry;
  const { resource, namespace, name: own = "" } = selector;
  const prefix =
    resource === undefined ? root : `${root}${resource}/${namespace ? `${namespace}/${own}` : ""}`;
  for await (const { key, record } of registry.client.scan({ prefix, signal: registry.signal })) {
    const name = nameOf(registry, key);
    if (name !== undefined && matches(selector, name)) yield { name, record };
  }
}

export function matches({ resource, namespace, name }: Partial<Selector>, found: ObjectName): boolean {
  return (
    (resource ?? found.resource) === found.resource &&
    (name ?? found.name) === found.name &&
    (namespace === undefined || namespace === namespaceOf(found))
  );
}

export async function selectorOf(registry: Registry, typed: Typed): Promise<Selector> {
  const { object, namespace } = typed;
  if (object === undefined || object === "all") return { resource: undefined, namespace, name: undefined };
  const [, word, name] = /^([^/,]+)(?:\/([^/]+))?$/.exec(object) ?? [];
  if (word === undefined)
    throw misuse(`'${visible(object)}' is not one KIND or KIND/NAME, such as deployment/web`);
  const { resource, isNamespaced } = await kindOf(registry, word.toLowerCase());
  return { resource, name, namespace: isNamespaced ? namespace : undefined };
}

async function kindOf(registry: Registry, typed: string): Promise<Kind> {
  const [word = "", suffix = ""] = typed.split(/\.(.*)/);
  const group = suffix.replace(VERSION, "");
  const builtIn = [...BUILT_IN_KINDS.values()].find(({ words }) => words.includes(word));
  if (builtIn !== undefined && group === "") return builtIn;
  const found: Kind[] = [];
  for await (const kind of customKinds(registry))
    if (
      kind.words.includes(word) &&
      (group === "" || [group, suffix].some((one) => kind.resource.startsWith(`${one}/`)))
    )
      found.push(kind);
  if (found.length > 1) {
    const choices = found.map(({ resource }) => `${word}.${resource.split("/")[0]}`).join(" or ");
    throw misuse(visible(`multiple API groups define the kind '${word}'; specify ${choices}`));
  }
  const kind = found[0] ?? (BUILT_IN_GROUP.test(group) ? builtIn : undefined);
  if (kind !== undefined) return kind;
  if (suffix.includes(".")) return { resource: `${suffix}/${word}`, isNamespaced: true, words: [word] };
  throw misuse(
    `unknown kind '${visible(typed)}'; see kubectl api-resources, or write PLURAL.GROUP if its definition was deleted or is encrypted`,
  );
}

/**
 * Returns the uids of the owners that are deleted or terminating. An owner of an unknown kind is not among them,
 * because another server may store it.
 */
export async function goneOwnersOf(
  registry: Registry,
  references: readonly (Reference & Pick<ObjectName, "namespace">)[],
): Promise<ReadonlySet<string>> {
  const gone = new Set<string>();
  if (references.length === 0) return gone;
  const custom = await Array.fromAsync(customKinds(registry));
  for (const [uid, { group, kind, namespace, name }] of new Map(references.map((one) => [one.uid, one]))) {
    const found = [
      ...custom.filter(({ resource }) => resource.startsWith(`${group}/`)),
      ...(BUILT_IN_GROUP.test(group) ? BUILT_IN_KINDS.values() : []),
    ].find(({ words }) => words[0] === kind);
    if (found === undefined) continue;
    const { resource, isNamespaced } = found;
    const record = await recordOf(registry, {
      resource,
      namespace: isNamespaced ? namespace : undefined,
      name,
    });
    const owner = objectIn(record);
    if (record === undefined || (uidOf(owner) ?? uid) !== uid || isTerminating(owner)) gone.add(uid);
  }
  return gone;
}

/** Excludes events and leases. */
export async function* namespacedKinds(registry: Registry): AsyncGenerator<Kind> {
  for (const kinds of [BUILT_IN_KINDS.values(), customKinds(registry)])
    for await (const kind of kinds) if (kind.isNamespaced && !isTransient(kind.resource)) yield kind;
}

async function* customKinds(registry: Registry): AsyncGenerator<Kind> {
  const { client, root, signal } = registry;
  for await (const { record } of client.scan({ prefix: `${root}${DEFINITIONS}/`, signal })) {
    const spec = at(objectIn(record), "spec");
    const [singular, plural] = ["singular", "plural"].map((form) => textAt(spec, "names", form));
    const words = [singular, plural, ...listAt(spec, "names", "shortNames")];
    yield {
      resource: `${textAt(spec, "group")}/${plural}`,
      isNamespaced: at(spec, "scope") === "Namespaced",
      words: words.filter((word) => typeof word === "string"),
    };
  }
}

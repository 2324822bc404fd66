import type { Job } from "../../base/job.ts";
import { misuse } from "../../client/arguments/misuse.ts";
import type { Client } from "../../client/client.ts";
import { textOf } from "../../text/word-bytes.ts";
import {
  BUILT_IN_KINDS,
  DEFINITIONS,
  isTransient,
  type Kind,
  nameAt,
  type ObjectName,
  pathOf,
} from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { objectIn } from "../objects/stored-object.ts";
import { at, listAt, textAt } from "../objects/tree.ts";

const BUILT_IN_GROUP = /^(|apps|batch|policy|autoscaling|.*\.k8s\.io)$/;
/** As in `deployments.v1.apps`. The name of a custom group may begin like this too. */
const VERSION = /^v\d+((alpha|beta)\d+)?\./;

/** The keys of one Kubernetes cluster, and the job that reads them. */
export interface Registry extends Job {
  readonly client: Client;
  /** The prefix of all these keys. It ends in a slash. */
  readonly root: string;
}

/** Some objects. A part that is undefined matches all. */
export type Selector = { readonly [Part in keyof ObjectName]: ObjectName[Part] | undefined };

/** As in kubectl: `KIND` or `KIND/NAME`, and the value of `-n`. */
export type Typed = Readonly<Record<"object" | "namespace", string | undefined>>;

export function keyOf({ root }: Registry, name: ObjectName): string {
  return root + pathOf(name);
}

export function nameOf({ root }: Registry, key: Uint8Array): ObjectName | undefined {
  return nameAt(textOf(key)?.slice(root.length) ?? "");
}

export async function selectorOf(registry: Registry, typed: Typed): Promise<Selector> {
  const { object, namespace } = typed;
  if (object === undefined) return { folder: undefined, namespace, name: undefined };
  const [, word, name] = /^([^/]+)(?:\/([^/]+))?$/.exec(object) ?? [];
  if (word === undefined) throw misuse(`'${visible(object)}' is not KIND/NAME, such as deployment/web`);
  const { folder, isNamespaced } = await kindOf(registry, word.toLowerCase());
  return { folder, name, namespace: isNamespaced ? namespace : undefined };
}

/** The one object that is meant. Its namespace is `default` unless another is named. */
export async function targetOf(
  registry: Registry,
  { object, namespace = "default" }: Typed,
): Promise<ObjectName> {
  const { folder, name, ...place } = await selectorOf(registry, { object, namespace });
  if (folder !== undefined && name !== undefined) return { folder, name, ...place };
  throw misuse("name one object as KIND/NAME, such as namespace/shop or deployment/web");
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
      (group === "" || [group, suffix].some((one) => kind.folder.startsWith(`${one}/`)))
    )
      found.push(kind);
  if (found.length > 1) {
    const choices = found.map(({ folder }) => `${word}.${folder.split("/")[0]}`).join(" or ");
    throw misuse(visible(`several groups have the kind '${word}'; write ${choices}`));
  }
  const kind = found[0] ?? (BUILT_IN_GROUP.test(group) ? builtIn : undefined);
  if (kind !== undefined) return kind;
  if (suffix.includes(".")) return { folder: `${suffix}/${word}`, isNamespaced: true, words: [word] };
  throw misuse(
    `no kind is named '${visible(typed)}'; see kubectl api-resources, or write PLURAL.GROUP if its definition was deleted`,
  );
}

/** Without events and leases. */
export async function* namespacedKinds(registry: Registry): AsyncGenerator<Kind> {
  for (const kinds of [BUILT_IN_KINDS.values(), customKinds(registry)])
    for await (const kind of kinds) if (kind.isNamespaced && !isTransient(kind.folder)) yield kind;
}

async function* customKinds({ client, root, signal }: Registry): AsyncGenerator<Kind> {
  for await (const { record } of client.scan({ prefix: `${root}${DEFINITIONS}/`, signal })) {
    const spec = at(objectIn(record), "spec");
    const [singular, plural] = ["singular", "plural"].map((form) => textAt(spec, "names", form));
    const words = [singular, plural, ...listAt(spec, "names", "shortNames")];
    yield {
      folder: `${textAt(spec, "group")}/${plural}`,
      isNamespaced: at(spec, "scope") === "Namespaced",
      words: words.filter((word) => typeof word === "string"),
    };
  }
}

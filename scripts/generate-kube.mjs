// Writes the names and numbers of Kubernetes' fields to src/tools/kube/objects/schema.generated.ts. Run it for a new release of
// Kubernetes, and commit the result. The argument is the directory k8s.io of Debian's golang-k8s-api-dev and
// golang-k8s-apimachinery-dev. The .proto files have the numbers and types, but only the Go files have the names in JSON.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import protobuf from "protobufjs";

const [sources = "/usr/share/gocode/src/k8s.io"] = process.argv.slice(2);
const TARGET = new URL("../src/tools/kube/objects/schema.generated.ts", import.meta.url);
const NEVER_STORED = /^api\/(authentication|authorization|imagepolicy|extensions|apps\/v1beta)/;
const GO_FIELD = /^\t(?:\w+\s+)?(\*?)\S+\s+`(.*)`/gm;

const root = new protobuf.Root();
const goSources = new Map();
for (const file of readdirSync(sources, { recursive: true }).sort()) {
  if (!/^api(machinery)?\/.*generated\.proto$/.test(file)) continue;
  protobuf.parse(readFileSync(join(sources, file), "utf8"), root, { keepCase: true });
  const directory = join(sources, dirname(file));
  const names = readdirSync(directory).filter(
    (name) => name.endsWith(".go") && !/generated|_test/.test(name),
  );
  goSources.set(dirname(file), names.map((name) => readFileSync(join(directory, name), "utf8")).join("\n"));
}

const messages = new Map();

/** Adds a message and all that it contains to the table, and returns its name there. */
function add(message) {
  const directory = message.parent.fullName.replace(".k8s.io.", "").replaceAll(".", "/");
  const go = goSources.get(directory);
  const name = directory.startsWith("api/") ? `${apiVersionOf(go, directory)}.${message.name}` : message.name;
  if (messages.has(name)) return name;
  messages.set(name, "");
  const struct = new RegExp(`^type ${message.name} struct \\{$(.*?)^\\}`, "ms").exec(go)?.[1] ?? "";
  const declared = [...struct.matchAll(GO_FIELD)];
  const isList = go.includes(`\ntype ${message.name} []`);
  messages.set(name, message.fieldsArray.map((field) => fieldText(field.resolve(), declared, isList)).join());
  return name;
}

function fieldText(field, declared, isList) {
  const [, pointer, tags = ""] =
    declared.find(([, , tags]) => tags.match(/json:"(\w*)/)?.[1] === field.name) ??
    declared.find(([, , tags]) => tags.match(/protobuf:"\w+,(\d+)/)?.[1] === `${field.id}`) ??
    [];
  const name = /json:"(\w*)[,"]/.exec(tags)?.[1] ?? field.name;
  const type = field.resolvedType ? add(field.resolvedType) : field.type.replace(/\d+$/, "");
  const omitsZero = !field.resolvedType && !pointer && tags.includes("omitempty");
  const shape = field.map ? " map" : field.repeated ? " list" : omitsZero ? " nonzero" : "";
  return `${field.id} ${isList ? "=" : name || "..."} ${type}${shape}`;
}

function apiVersionOf(go, directory) {
  return [/GroupName = "(.*)"/.exec(go)[1], directory.split("/").at(-1)].filter(Boolean).join("/");
}

const kinds = new Map();
for (const [directory, go] of goSources) {
  if (!directory.startsWith("api/") || NEVER_STORED.test(directory)) continue;
  for (const [, markers, kind] of go.matchAll(/^\/\/ \+genclient$(.*?)^type (\w+) struct/gms)) {
    add(root.lookupType(`.k8s.io.${directory.replaceAll("/", ".")}.${kind}`));
    kinds.set(kind, !markers.includes("nonNamespaced"));
  }
}
add(root.lookupType(".k8s.io.api.core.v1.RangeAllocation"));
add(root.lookupType(".k8s.io.apimachinery.pkg.runtime.TypeMeta"));

const table = (map) => JSON.stringify(Object.fromEntries([...map].sort()), undefined, 2);
writeFileSync(
  TARGET,
  `// Written by scripts/generate-kube.mjs. Do not edit.

/** Whether the objects of a kind lie in namespaces. */
export const KINDS: Readonly<Record<string, boolean>> = ${table(kinds)};

/** The fields of each message, in the notation that protobuf.ts explains. */
export const MESSAGES: Readonly<Record<string, string>> = ${table(messages)};
`,
);

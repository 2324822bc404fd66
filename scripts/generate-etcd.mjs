// Makes src/system/etcd-protocol/messages.generated.ts from etcd.proto: a type for each message and method, and the tables
// that the codecs read. pbjs cannot do this: its types make every field optional, and its 64-bit integers are either
// all inexact or all objects.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import protobuf from "protobufjs";

const directory = fileURLToPath(new URL("../src/system/etcd-protocol/", import.meta.url));
const { root } = protobuf.parse(readFileSync(`${directory}etcd.proto`, "utf8"), { keepCase: true });
root.resolveAll();
const messages = root.nestedArray.filter((part) => part instanceof protobuf.Type);
const services = root.nestedArray.filter((part) => part instanceof protobuf.Service);

const TYPES = { bool: "boolean", bytes: "Uint8Array", string: "string", number: "number", bigint: "bigint" };

function describe(field) {
  const { name: wireName, id, repeated: isRepeated, resolvedType: type } = field;
  const name = wireName.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  const common = { name, wireName, id, isRepeated, oneof: field.partOf?.name };
  if (type instanceof protobuf.Type) return { ...common, kind: "message", type: type.name };
  if (type instanceof protobuf.Enum) return { ...common, kind: "enum", names: Object.keys(type.values) };
  if (!field.type.includes("int")) return { ...common, kind: field.type };
  return {
    ...common,
    kind: field.getOption("(exact)") ? "bigint" : "number",
    isSigned: field.type === "int64",
    ...(!field.long && { is32Bits: true }),
  };
}

function property({ name, kind, type, names, isRepeated, oneof }) {
  const one = type ?? names?.map((choice) => `"${choice}"`).join(" | ") ?? TYPES[kind];
  if (isRepeated) return `  readonly ${name}: readonly (${one})[];`;
  const mayBeAbsent = kind === "message" || oneof !== undefined;
  return mayBeAbsent ? `  readonly ${name}?: ${one} | undefined;` : `  readonly ${name}: ${one};`;
}

function method(service, { name, requestType, responseType, requestStream, responseStream, options }) {
  return {
    service: service.name,
    name,
    path: `/${service.getOption("(package)") ?? "etcdserverpb"}.${service.name}/${name}`,
    jsonPaths: options?.["(json)"].split(" ") ?? [],
    request: requestType,
    response: responseType,
    streams: requestStream ? "both" : responseStream ? "responses" : "none",
  };
}

const fields = Object.fromEntries(messages.map((type) => [type.name, type.fieldsArray.map(describe)]));
const methodsOf = (service) => service.methodsArray.map((one) => method(service, one));
const signature = ({ name, request, response, streams }) =>
  `    ${name}: { request: ${request}; response: ${response}; streams: "${streams}" };`;

const text = [
  "// Generated from etcd.proto by scripts/generate-etcd.mjs.",
  'import type { Field, Method } from "./schema.ts";',
  ...Object.entries(fields).flatMap(([name, list]) => [
    `export interface ${name} {`,
    ...list.map(property),
    "}",
  ]),
  "export interface Messages {",
  ...messages.map(({ name }) => `  ${name}: ${name};`),
  "}",
  "export interface Signatures {",
  ...services.flatMap((service) => [`  ${service.name}: {`, ...methodsOf(service).map(signature), "  };"]),
  "}",
  `export const FIELDS: Record<keyof Messages, readonly Field<keyof Messages>[]> = ${JSON.stringify(fields)};`,
  `export const METHODS: readonly Method<keyof Messages>[] = ${JSON.stringify(services.flatMap(methodsOf))};\n`,
].join("\n");

const out = `${directory}messages.generated.ts`;
if (!existsSync(out) || readFileSync(out, "utf8") !== text) writeFileSync(out, text);

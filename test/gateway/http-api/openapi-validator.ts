import { Ajv2020 } from "ajv/dist/2020.js";
import formats from "ajv-formats";
import { openApiDocument } from "../../../src/gateway/http-api/openapi.ts";

type Content = Readonly<Record<string, { readonly schema: object }>>;

interface Operation {
  readonly operationId: string;
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: object;
}

/** A request or a response. */
export interface Message {
  /** The Content-Type header. */
  readonly type: string | undefined;
  readonly text: string;
}

/** The document allows new fields, which later releases add. This release must declare all of its own. */
const { paths, components }: Document = JSON.parse(
  JSON.stringify(openApiDocument({ version: "", node: "", address: { host: "127.0.0.1", port: 1 } })),
  (_, value) =>
    value?.type === "object" && value.properties ? { additionalProperties: false, ...value } : value,
);
const ajv = formats.default(
  new Ajv2020({ allErrors: true, keywords: ["components"], code: { optimize: false } }),
);
const rooted = new Map<string, object>();

/** Longest path first, so that a nested resource matches before its parent. */
export const OPERATIONS = Object.entries(paths)
  .sort(([left], [right]) => right.length - left.length)
  .flatMap(([path, operations]) => {
    const pattern = new RegExp(
      `^${path.replaceAll(/\{(\w+)\}/g, (_, name) => (name === "id" ? "[^/]+" : ".+"))}$`,
    );
    return Object.entries(operations).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      pattern,
    }));
  });

export function operationOf(method: string, url: string) {
  return OPERATIONS.find((one) => one.method === method && one.pattern.test(url.split("?")[0] ?? ""));
}

/** How a response differs from the OpenAPI document. Undefined if it conforms, or if the operation is unknown. */
export function responseViolation(
  method: string,
  url: string,
  response: Message & { readonly status: number },
): string | undefined {
  const operation = operationOf(method, url);
  if (operation === undefined) return undefined;
  const declared = operation.responses[response.status];
  const found = declared ? violation(declared.content, response) : "the status is not declared";
  return found && `${operation.operationId} ${response.status}: ${found}`;
}

/** How a request's body differs from the OpenAPI document. */
export function requestViolation(method: string, url: string, request: Message): string | undefined {
  return violation(operationOf(method, url)?.requestBody?.content, request);
}

function violation(content: Content | undefined, { type: header = "", text }: Message): string | undefined {
  if (text === "") return undefined;
  const [type = ""] = header.split(";");
  const schema = content?.[type]?.schema;
  if (schema === undefined) return `the type ${type} is not declared`;
  if (!type.endsWith("json")) return undefined;
  // Ajv caches by identity, and many operations have equal schemas.
  const name = JSON.stringify(schema);
  if (!rooted.has(name)) rooted.set(name, { ...schema, components });
  const validate = ajv.compile(rooted.get(name) ?? {});
  const invalid = (type.endsWith("ndjson") ? text.trimEnd().split("\n") : [text]).find(
    (one) => !validate(JSON.parse(one)),
  );
  const errors = validate.errors?.map(
    ({ instancePath, message, params }) => `${instancePath} ${message} ${params["additionalProperty"] ?? ""}`,
  );
  return invalid && `${[...new Set(errors)].slice(0, 8).join("; ")} in ${invalid.slice(0, 300)}`;
}

import { openApiDocument } from "../../../src/gateway/http-api/openapi.ts";

type Operations = Readonly<Record<string, { readonly responses: Readonly<Record<string, unknown>> }>>;

const { paths } = openApiDocument({ version: "", node: "", address: { host: "127.0.0.1", port: 1 } });
/** Longest first, so that a nested resource matches before its parent. */
const PATTERNS = Object.entries(paths as Readonly<Record<string, Operations>>)
  .map(([path, operations]) => ({ path, operations, pattern: patternOf(path) }))
  .sort((left, right) => right.path.length - left.path.length);

/**
 * Names a status that the OpenAPI document lacks: `GET /kv/get: 507`. Undefined if it is listed, or the operation is
 * unknown.
 */
export function undocumentedStatus(method: string, url: string, status: number): string | undefined {
  const [path = ""] = url.split("?");
  const found = PATTERNS.find(({ pattern }) => pattern.test(path));
  const operation = found?.operations[method.toLowerCase()];
  if (found === undefined || operation === undefined || `${status}` in operation.responses) return undefined;
  return `${method} ${found.path}: ${status}`;
}

function patternOf(path: string): RegExp {
  return new RegExp(`^${path.replaceAll(/\{(\w+)\}/g, (_, name) => (name === "id" ? "[^/]+" : ".+"))}$`);
}

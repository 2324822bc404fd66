import { parseExactJson, stringifyExactJson } from "../../../core/base/text/exact-json.ts";

/** An untrusted JSON value. No code may rely on its shape. */
export type Tree = null | boolean | number | bigint | string | readonly Tree[] | Fields;

export interface Fields {
  readonly [name: string]: Tree;
}

/** Maximum nesting depth, to prevent stack overflows during traversal. */
export const DEPTH_MAX = 100;

/** Throws if the text is not JSON. */
export function parseTree(text: string): Tree {
  return parseExactJson(text) as Tree;
}

export function treeText(tree: Tree): string {
  return stringifyExactJson(tree) ?? "null";
}

export function isFields(tree: Tree | undefined): tree is Fields {
  return typeof tree === "object" && tree !== null && !Array.isArray(tree);
}

export function at(tree: Tree | undefined, ...path: readonly string[]): Tree | undefined {
  let found = tree;
  for (const name of path) found = isFields(found) && Object.hasOwn(found, name) ? found[name] : undefined;
  return found;
}

export function textAt(tree: Tree | undefined, ...path: readonly string[]): string | undefined {
  const found = at(tree, ...path);
  return typeof found === "string" ? found : undefined;
}

export function listAt(tree: Tree | undefined, ...path: readonly string[]): readonly Tree[] {
  const found = at(tree, ...path);
  return Array.isArray(found) ? found : [];
}

export function textsAt(tree: Tree | undefined, ...path: readonly string[]): readonly string[] {
  return listAt(tree, ...path).filter((item) => typeof item === "string");
}

export function fieldsAt(tree: Tree | undefined, ...path: readonly string[]): Fields {
  const found = at(tree, ...path);
  return isFields(found) ? found : {};
}

/** Returns a copy with the field at this path removed. */
export function without(fields: Fields, [name = "", ...rest]: readonly string[]): Fields {
  const { [name]: inner, ...others } = fields;
  if (rest.length === 0) return others;
  return isFields(inner) ? { ...fields, [name]: without(inner, rest) } : fields;
}

export function isTooDeep(tree: Tree, depth = 0): boolean {
  if (typeof tree !== "object" || tree === null) return false;
  return depth === DEPTH_MAX || Object.values(tree).some((inner) => isTooDeep(inner, depth + 1));
}

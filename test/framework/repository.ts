import { extname, resolve } from "node:path";

/** The root of this checkout. A test runs from its source, or from its compiled copy in build/test. */
export const REPOSITORY = resolve(
  import.meta.dirname,
  extname(import.meta.url) === ".ts" ? "../.." : "../../..",
);

/** The URL of another module, as a source or compiled like the one that asks. `path` is relative, and ends in `.ts`. */
export function moduleAt({ url }: ImportMeta, path: string): URL {
  return new URL(path.replace(/\.ts$/, extname(url)), url);
}

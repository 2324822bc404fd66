import type { Answer, Route } from "./route.ts";

/** Reads a bundled asset, such as `console/page.js`. */
export type ReadAsset = (path: string) => Promise<Uint8Array>;

const TYPES: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml; charset=utf-8",
  png: "image/png",
  json: "application/json; charset=utf-8",
  yaml: "application/x-yaml",
};

/** Serves a static asset, which holds no data and needs no authentication. `extension` determines its type. */
export function fileRoute(
  path: string,
  headers: Answer["headers"],
  content: () => Promise<string | Uint8Array> | string,
  extension = path.split(".").at(-1) ?? "",
): Route {
  return {
    method: "GET, HEAD",
    path,
    access: "none",
    parameters: [],
    document: { tag: "pages", summary: "A static asset.", replies: {} },
    plan: () => ({
      touches: [],
      act: async () => {
        const made = await content();
        const bytes = typeof made === "string" ? Buffer.from(made) : made;
        return {
          status: 200,
          headers,
          body: { kind: "bytes", type: TYPES[extension] ?? "text/plain", bytes },
        };
      },
    }),
  };
}

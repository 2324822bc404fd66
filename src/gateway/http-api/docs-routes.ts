import { fileRoute, type ReadAsset } from "./http/file-route.ts";
import type { Route } from "./http/route.ts";
import type { HealthOptions } from "./monitoring/health-routes.ts";
import { openApiDocument } from "./openapi.ts";

/**
 * The content security policy for `/docs`. It blocks other hosts and does not require TLS, which may be disabled.
 * Styles are set by scripts.
 */
const DOCS_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

/** Swagger UI assets, copied by scripts/bundle-page.mjs. */
const ASSETS = [
  "swagger-ui-bundle.js",
  "swagger-ui-standalone-preset.js",
  "swagger-ui.css",
  "index.css",
  "favicon-16x16.png",
  "favicon-32x32.png",
];

/** `directory` is the path from the page to its assets. It is relative, so the page works under a proxy prefix. */
const page = (directory: string): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>kvd: HTTP routes</title>
<link rel="icon" href="${directory}favicon-32x32.png">
<link rel="stylesheet" href="${directory}swagger-ui.css">
<link rel="stylesheet" href="${directory}index.css">
</head>
<body>
<div id="routes"></div>
<script src="${directory}swagger-ui-bundle.js"></script>
<script src="${directory}swagger-initializer.js"></script>
</body>
</html>
`;

const INITIALIZER = `SwaggerUIBundle({
  dom_id: "#routes",
  url: new URL("../json", document.currentScript.src).href,
  deepLinking: true,
  validatorUrl: null,
});
`;

/** The OpenAPI document, and its page at `/docs`. */
export function docsRoutes(options: HealthOptions, readAsset: ReadAsset): readonly Route[] {
  const headers = { "Content-Security-Policy": DOCS_POLICY };
  const json = () => `${JSON.stringify(openApiDocument(options))}\n`;
  // The YAML is cached, because it is slow to generate and its route is unauthenticated.
  let yaml: Promise<string> | undefined;
  const makeYaml = async () => (await import("yaml")).stringify(JSON.parse(json()));
  return [
    fileRoute("/openapi.json", {}, json),
    fileRoute("/docs/json", {}, json, "json"),
    fileRoute("/docs/yaml", {}, () => (yaml ??= makeYaml()), "yaml"),
    fileRoute("/docs", headers, () => page("docs/static/"), "html"),
    fileRoute("/docs/", headers, () => page("static/"), "html"),
    fileRoute("/docs/static/index.html", headers, () => page("")),
    fileRoute("/docs/static/swagger-initializer.js", headers, () => INITIALIZER),
    ...ASSETS.map((name) => fileRoute(`/docs/static/${name}`, headers, () => readAsset(`docs/${name}`))),
  ];
}

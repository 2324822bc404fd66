import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Execution } from "../../view/execution.ts";

/** scripts/bundle-page.mjs writes the script and the style sheet here. */
const ASSETS = new URL("../../../programs/view/", import.meta.url);

/**
 * The debugger as one HTML document. The execution is embedded as base64, so none of its text is ever parsed
 * as markup. The policy allows the one script and the one style sheet, and no request at all.
 */
export function pageHtml(execution: Execution): string {
  const script = readFileSync(new URL("page.js", ASSETS), "utf8");
  const style = readFileSync(new URL("page.css", ASSETS), "utf8");
  const policy = [
    "default-src 'none'",
    `script-src ${hashOf(script)}`,
    `style-src ${hashOf(style)}`,
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
  ];
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy.join("; ")}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>kvlab view</title>
<style>${style}</style>
</head>
<body>
<div id="page">Loading. If this text stays, JavaScript is off or the file is incomplete.</div>
<script id="execution" type="application/gzip">${gzipSync(JSON.stringify(execution)).toString("base64")}</script>
<script type="module">${script}</script>
</body>
</html>
`;
}

function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}

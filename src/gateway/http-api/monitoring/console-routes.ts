import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type Grant, prefixGrant } from "../../../core/kv/access/grants.ts";
import { isUnrestricted, isWritingRole } from "../../../core/kv/access/principal.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";
import type { ClusterReport, HistoryReport, RangeReport, SessionReport } from "../../console/reports.ts";
import { bearerOf } from "../access/authenticator.ts";
import { plainJson } from "../http/answer.ts";
import { fileRoute, type ReadAsset } from "../http/file-route.ts";
import type { Context, Input, Route } from "../http/route.ts";
import { consoleKubeRoutes, type KubeReporter } from "./console-kube.ts";
import type { HealthOptions } from "./health-routes.ts";

/** The parts of the console that come from the gateway process. */
export interface ConsoleSource {
  /** `token` is the user's verified token, or undefined if authentication is disabled. */
  cluster(token: string | undefined): Promise<ClusterReport>;
  history(): HistoryReport;
  readonly kube: KubeReporter;
}

const HEADERS = {
  "Cache-Control": "no-store",
  "Content-Security-Policy": [
    "default-src 'none'",
    ...["script", "style", "img", "connect"].map((kind) => `${kind}-src 'self'`),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join("; "),
  "X-Content-Type-Options": "nosniff",
};

const PAGE = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>kvd</title>
<link rel="icon" href="console/icon.svg">
<link rel="stylesheet" href="console/page.css">
<script src="console/protobuf.js"></script>
<script type="module" src="console/page.js"></script>
</head>
<body><noscript>The console of kvd needs JavaScript.</noscript></body>
</html>
`;

/** The page decodes Kubernetes objects with the installed protobufjs, so that the package ships only once. */
const PROTOBUF = "../../node_modules/protobufjs/dist/minimal/protobuf.min.js";

const ICON = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#4a86e8">
<path d="M16 7 26 25H6z" fill="none" stroke="#4a86e8" stroke-width="2"/>
<circle cx="16" cy="8" r="6"/><circle cx="6" cy="25" r="4.5"/><circle cx="26" cy="25" r="4.5"/>
</svg>
`;

/** The page at `/` and its assets. These routes are internal, so the OpenAPI document omits them. */
export function consoleRoutes(
  { node, version }: HealthOptions,
  source: ConsoleSource,
  readAsset: ReadAsset,
): readonly Route[] {
  return [
    fileRoute("/", HEADERS, () => PAGE, "html"),
    fileRoute("/console/icon.svg", HEADERS, () => ICON),
    fileRoute("/console/protobuf.js", HEADERS, () => readAsset(PROTOBUF)),
    fileRoute("/console/page.js", HEADERS, () => readAsset("console/page.js")),
    fileRoute("/console/page.css", HEADERS, () => readAsset("console/page.css")),
    report("/console/session", async ({ rights }, { now }) => ({
      node,
      version,
      principal: rights?.id,
      wallMs: now.getTime(),
      isAdmin: rights === undefined || isUnrestricted(rights),
      readable: rangesOf(rights, "read"),
      writable: rangesOf(rights, "write"),
    })),
    report("/console/cluster", ({ rights }, { headers }) =>
      source.cluster(rights && bearerOf(headers.authorization ?? "")),
    ),
    report("/console/history", async () => source.history()),
    ...consoleKubeRoutes(source.kube),
  ];
}

function rangesOf(rights: Rights | undefined, wanted: "read" | "write"): readonly RangeReport[] {
  return grantsOf(rights)
    .filter(({ access }) => access === wanted || access === "read-write")
    .map(({ start, end }) => ({ startHex: start.toHex(), endHex: end?.toHex() }));
}

function grantsOf(rights: Rights | undefined): readonly Grant[] {
  if (rights === undefined) return [prefixGrant("read-write", EMPTY_BYTES)];
  const { role, prefix, grants } = rights;
  return (
    grants ?? (role === "none" ? [] : [prefixGrant(isWritingRole(role) ? "read-write" : "read", prefix)])
  );
}

type Report = SessionReport | ClusterReport | HistoryReport;

function report(path: string, make: (context: Context, input: Input) => Promise<Report>): Route {
  return {
    method: "GET, HEAD",
    path,
    access: "status",
    parameters: [],
    document: { tag: "console", summary: "Used by the web console.", replies: {} },
    plan: (input) => ({
      touches: [],
      act: async (context) => plainJson(await make(context, input), HEADERS),
    }),
  };
}

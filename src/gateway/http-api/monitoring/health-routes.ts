import type { Client } from "../../../client/client.ts";
import { metricOf } from "../../../core/base/metrics.ts";
import type { Address } from "../../../core/base/seams.ts";
import { linkText } from "../../../core/health/tolerance.ts";
import { judgeHealth } from "../../../core/health/verdict.ts";
import { plainJson } from "../http/answer.ts";
import type { Answer, Context, Route } from "../http/route.ts";
import { jsonContent, object, TEXT } from "../http/schemas.ts";

/** How long a check may take: most probes give up after about a second. */
const PROBE_MS = 900;
/** A restarted node waits at most this long for its links. That outlasts common DNS caches. */
const CONNECTING_MS = 120_000;
const BUSY = "too many health checks are pending; try again";

export interface HealthOptions {
  readonly version: string;
  /** The name of this gateway's node. */
  readonly node: string;
  /** Its UDP address. */
  readonly address: Address;
  /** Why every client rejects this port's certificate, if so. Absent without TLS. */
  readonly certificateFlaw?: (() => string | undefined) | undefined;
}

interface Check {
  readonly name: string;
  /** Resolves to the failure reason, or undefined if healthy. May also reject with the reason. */
  readonly run: (client: Client, options: HealthOptions) => Promise<string | undefined>;
}

const CHECKS: readonly Check[] = [
  {
    name: "node",
    run: async (client, { address }) => {
      await client.ping(address, { timeoutMs: PROBE_MS });
      return undefined;
    },
  },
  {
    name: "leader",
    run: async (client, { address }) => {
      const { leader } = await client.status(address, { timeoutMs: PROBE_MS });
      return leader === undefined ? "the node has no known leader" : undefined;
    },
  },
  {
    name: "read",
    run: async (client) => {
      // This read is linearizable like a get, but does not wait behind data at a busy node.
      await client.principals({ timeoutMs: PROBE_MS });
      return undefined;
    },
  },
];

/** Only the probed port counts, so that a load balancer keeps a node whose other listener has failed. */
const CERTIFICATE_CHECK: Check = {
  name: "certificate",
  run: async (_, { certificateFlaw }) => certificateFlaw?.(),
};

/**
 * Keeps a restarted node unready until it has links to all running voters, because an orchestrator stops the next node as
 * soon as this one is ready. A link that fails later must not take a serving node out of its load balancer.
 */
function peersCheck(): Check {
  let isConnected = false;
  return {
    name: "peers",
    run: async (client, { address, node }) => {
      if (isConnected) return undefined;
      const { peers, voters, measures } = await client.status(address, { timeoutMs: PROBE_MS });
      const missing = peers.filter(({ name, up }) => !up && voters.includes(name));
      isConnected = missing.length === 0 || (metricOf(measures, "uptime_ms") ?? 0) > CONNECTING_MS;
      if (isConnected) return undefined;
      const { health } = await client.operator.checkHealth(address, { timeoutMs: 2 * PROBE_MS });
      if (health === undefined) return BUSY;
      const { brokenLinks, readOutage } = judgeHealth(health);
      const link = brokenLinks.find(
        (ends) => ends.includes(node) && missing.some(({ name }) => ends.includes(name)),
      );
      isConnected = link === undefined && readOutage === undefined;
      return link && linkText(link);
    },
  };
}

function okToStopRoute({ address, node }: HealthOptions): Route {
  return {
    method: "GET, HEAD",
    access: "none",
    path: "/ok-to-stop",
    parameters: [],
    document: {
      tag: "health",
      summary: "Checks that stopping this node would make nothing worse.",
      replies: {
        200: { describe: "it is safe to stop", content: { "text/plain": TEXT } },
        503: { describe: "unsafe or unknown; the body gives the reason", content: { "text/plain": TEXT } },
      },
    },
    plan: () => ({
      touches: [],
      act: async ({ client }) => {
        const risk = await client.operator.checkHealth(address).then(
          ({ health }) => (health === undefined ? BUSY : judgeHealth(health).riskOfStopping([node])),
          (error: Error) => error.message,
        );
        return risk === undefined ? textAnswer(200, "ok\n") : textAnswer(503, `${risk}\n`);
      },
    }),
  };
}

/** `/livez`, `/readyz`, `/ok-to-stop` and `/version`, which need no principal. */
export function healthRoutes(options: HealthOptions): readonly Route[] {
  const common = { method: "GET, HEAD", access: "none" } as const;
  const withoutTls = [...CHECKS, peersCheck()];
  const withTls = [...withoutTls, CERTIFICATE_CHECK];
  const all = options.certificateFlaw === undefined ? withoutTls : withTls;
  const names = withTls.map(({ name }) => name);
  const readyz: Route = {
    ...common,
    path: "/readyz",
    parameters: [
      { name: "verbose", kind: "flag", describe: "one line per check" },
      { name: "exclude", kind: "choice", values: names, describe: "skips this check" },
    ],
    document: {
      tag: "health",
      summary: "Checks that this node is up, has a leader, and can serve reads on this port.",
      replies: {
        200: { describe: "ready", content: { "text/plain": TEXT } },
        503: { describe: "not ready; the body lists the reasons", content: { "text/plain": TEXT } },
      },
    },
    plan: ({ query }) => {
      const isVerbose = query.flag("verbose");
      const excluded = query.choice("exclude", names);
      const checks = all.filter(({ name }) => name !== excluded);
      return { touches: [], act: (context) => ready(context, { ...options, checks, isVerbose }) };
    },
  };
  return [
    okToStopRoute(options),
    {
      ...common,
      path: "/livez",
      parameters: [],
      document: {
        tag: "health",
        summary: "Checks that the node process is responsive.",
        replies: {
          200: { describe: "it does", content: { "text/plain": TEXT } },
          503: { describe: "the node is unresponsive", content: { "text/plain": TEXT } },
        },
      },
      plan: () => ({
        touches: [],
        act: ({ client }) =>
          client.ping(options.address, { timeoutMs: PROBE_MS }).then(
            () => textAnswer(200, "ok\n"),
            (error: Error) => textAnswer(503, `[-] node: ${error.message}\nnot alive\n`),
          ),
      }),
    },
    readyz,
    // HAProxy's `option httpchk` sends these unless it is given a method.
    ...["/", "/readyz"].map((path): Route => ({ ...readyz, method: "OPTIONS", path })),
    {
      ...common,
      path: "/version",
      parameters: [],
      document: {
        tag: "health",
        summary: "Returns the kvd version and the node's identity.",
        replies: { 200: jsonContent("the version", object({ version: TEXT, api: TEXT, node: TEXT })) },
      },
      plan: () => ({
        touches: [],
        act: async () => plainJson({ version: options.version, api: "v1", node: options.node }),
      }),
    },
  ];
}

async function ready(
  { client }: Context,
  options: HealthOptions & { readonly checks: readonly Check[]; readonly isVerbose: boolean },
): Promise<Answer> {
  const results = await Promise.all(
    options.checks.map(async ({ name, run }) => {
      const reason = await run(client, options).catch((error: unknown) => (error as Error).message);
      return { name, reason };
    }),
  );
  const isReady = results.every(({ reason }) => reason === undefined);
  if (isReady && !options.isVerbose) return textAnswer(200, "ok\n");
  const lines = results.map(({ name, reason }) =>
    reason === undefined ? `[+] ${name} ok` : `[-] ${name}: ${reason}`,
  );
  const last = isReady ? "ready" : "not ready";
  return textAnswer(isReady ? 200 : 503, [...lines, last].map((line) => `${line}\n`).join(""));
}

function textAnswer(status: number, text: string): Answer {
  return { status, headers: { "Cache-Control": "no-store" }, body: { kind: "text", text } };
}

import type { Client } from "../../../client/client.ts";
import type { Address } from "../../../core/base/seams.ts";
import { plainJson } from "../http/answer.ts";
import type { Answer, Context, Route } from "../http/route.ts";
import { jsonContent, object, TEXT } from "../http/schemas.ts";

/** How long a check may take: most probes give up after about a second. */
const PROBE_MS = 900;

export interface HealthOptions {
  readonly version: string;
  /** The name of this gateway's node. */
  readonly node: string;
  /** Its UDP address. */
  readonly address: Address;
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
const CHECK_NAMES = CHECKS.map(({ name }) => name);

/** `/livez`, `/readyz` and `/version`, which need no principal. */
export function healthRoutes(options: HealthOptions): readonly Route[] {
  const common = { method: "GET, HEAD", access: "none" } as const;
  return [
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
    {
      ...common,
      path: "/readyz",
      parameters: [
        { name: "verbose", kind: "flag", describe: "one line per check" },
        { name: "exclude", kind: "choice", values: CHECK_NAMES, describe: "skips this check" },
      ],
      document: {
        tag: "health",
        summary: "Checks that this node is up, has a leader, and can serve reads.",
        replies: {
          200: { describe: "ready", content: { "text/plain": TEXT } },
          503: { describe: "not ready; the body lists the reasons", content: { "text/plain": TEXT } },
        },
      },
      plan: ({ query }) => {
        const isVerbose = query.flag("verbose");
        const excluded = query.choice("exclude", CHECK_NAMES);
        const checks = CHECKS.filter(({ name }) => name !== excluded);
        return { touches: [], act: (context) => ready(context, { ...options, checks, isVerbose }) };
      },
    },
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

import { readFile } from "node:fs/promises";
import { VERSION } from "../../core/base/version.ts";
import type { HttpConfig } from "../../node/settings/http-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { type Authenticate, acceptAnonymous } from "../http-api/access/access.ts";
import { Authenticator, CONFIRM_MS, tokenOverPlain } from "../http-api/access/authenticator.ts";
import { HttpError } from "../http-api/http/http-error.ts";
import { HttpServer, urlOf } from "../http-api/http-server.ts";
import { ConsoleService } from "./console/console-service.ts";
import { bindFailure, type GatewayContext, type Port } from "./port.ts";
import { processMetrics } from "./process-metrics.ts";
import { DatagramRelay } from "./relay/datagram-relay.ts";

/** scripts/bundle-page.mjs writes the pages' files here. The path starts at this program's bundle, build/programs/cli. */
const ASSETS = new URL("../", import.meta.url);

/** Opens the HTTP interface with its console. Throws a ProgramError if its port is unavailable. */
export async function openHttp(
  config: HttpConfig,
  tls: TlsPair | undefined,
  context: GatewayContext,
): Promise<Port> {
  const { setup, client, ask, log } = context;
  const { node, address } = setup;
  const consoleSource = new ConsoleService(
    { ...setup, client, members: () => context.node.view?.members ?? [], sample: () => ask("status") },
    context.timers,
  );
  const openHost = config.auth === "off" ? config.listen.host : undefined;
  const gateway = new HttpServer(
    {
      version: VERSION,
      node,
      address,
      connectionsMax: context.shares.http,
      tls,
      certificateFlaw: tls && context.certificateFlaw,
      openHost,
    },
    {
      ...context,
      authenticate: config.auth === "off" ? withoutToken : byToken(context),
      consoleSource,
      relay: new DatagramRelay({ address, openHost, isEncrypted: setup.key !== undefined }, context),
      readAsset,
      processMetrics: async () => processMetrics(await ask("process")),
    },
  );
  const listening = await gateway
    .listen(config.listen)
    .catch(bindFailure(config.listen, "HTTP", "http.listen"));
  log("info", "http_started", { url: urlOf(listening, { tls }), auth: config.auth, pid: process.pid });
  // An `accept` error, such as the system running out of file descriptors, affects only that connection.
  gateway.app.server.on("drop", () => context.onSurplus("http")).on("error", () => {});
  consoleSource.start();
  return gateway;
}

const withoutToken: Authenticate = async (credentials) =>
  tokenOverPlain(credentials) ?? acceptAnonymous(credentials);

function byToken({ client, node, setup, timers, onRefused }: GatewayContext): Authenticate {
  /** A frozen node would keep the caller waiting forever. */
  const inTime = (view: Promise<unknown>): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const timer = timers.after(CONFIRM_MS, () => reject(silentNode()));
      void view.then(resolve).then(() => timer.cancel());
    });
  const authenticator = new Authenticator({
    table: () => node.principals(),
    confirm: () =>
      client
        .principals({ endpoint: setup.address, timeoutMs: CONFIRM_MS })
        .then(() => inTime(node.lookAgain())),
    timers,
  });
  node.listeners.add(() => authenticator.sweep());
  return async (credentials) => {
    if (node.catchingUp !== undefined) await inTime(node.catchingUp);
    const verdict = await authenticator.authenticate(credentials);
    // An invalid certificate was logged in the handshake.
    if (verdict.kind === "refused" && typeof credentials.subject !== "string")
      onRefused(credentials.remoteAddress, verdict.message);
    return verdict;
  };
}

function silentNode(): HttpError {
  const message =
    "this node cannot currently verify tokens: it is not responding to its gateway process; try another node";
  return new HttpError(503, "unavailable", message, { retryable: true, headers: { "Retry-After": "1" } });
}

/** Responses share one copy of each file, because some are megabytes in size and their routes are unauthenticated. */
const assets = new Map<string, Uint8Array>();

async function readAsset(path: string): Promise<Uint8Array> {
  const bytes = assets.get(path) ?? (await readFile(new URL(path, ASSETS)));
  assets.set(path, bytes);
  return bytes;
}

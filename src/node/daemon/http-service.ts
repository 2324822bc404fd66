import { readFileSync } from "node:fs";
import type { Histogram } from "node:perf_hooks";
import { openClient } from "../../client/open.ts";
import { EXIT_CODES } from "../../core/base/exit-codes.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address, Timer, Timers } from "../../core/base/seams.ts";
import { VERSION } from "../../core/base/version.ts";
import type { PrincipalTable } from "../../core/kv/access/principal.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { type Authenticate, admitAnonymous } from "../../front/gateway/access/access.ts";
import { Authenticator, tokenOverPlain } from "../../front/gateway/access/authenticator.ts";
import { Gateway, urlOf } from "../../front/gateway/gateway.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { SystemTimers } from "../../system/io/system-timers.ts";
import type { Log } from "../runtime/log.ts";
import type { HttpConfig } from "../settings/http-config.ts";
import type { TlsPaths } from "../settings/tls-config.ts";
import { ConsoleService } from "./console/console-service.ts";
import { readTls, watchTls } from "./tls-files.ts";

/** Applies however many descriptors are available: even an idle connection costs about 10 KB. */
const CONNECTIONS_MAX = 16_384;
/** The time limit for confirming that the node's table of principals is current. */
const CONFIRM_MS = 2_000;
/** Descriptors that the node itself may need. */
const DESCRIPTORS_KEPT = 128;

export interface HttpServiceOptions {
  /** The name of the node in this process, and its UDP address. */
  readonly node: string;
  readonly address: Address;
  /** The address that the membership gives it. */
  readonly knownAt: () => Address | undefined;
  readonly log: Log;
  readonly loopDelays: Histogram;
  /** The principals known to the node in this process. */
  readonly principals: () => PrincipalTable;
  /** Its status, with measures. */
  readonly status: () => NodeStatus;
  /** The token with which the gateway authenticates to its node. Undefined for a plain node. */
  readonly key: string | undefined;
}

/** The HTTP interface beside a node. */
export interface HttpService {
  readonly figures: () => Gateway["figures"];
  close(): Promise<void>;
}

/** Starts the HTTP interface. Throws a ProgramError if its port or certificate is unavailable. */
export async function openHttpService(config: HttpConfig, options: HttpServiceOptions): Promise<HttpService> {
  const { node, address, log, principals, key } = options;
  const tls = config.tls && readTls(config.tls);
  const client = await openClient({
    endpoints: [address],
    // Only the local node knows the gateway's key, so the client must not contact the others.
    ...(key !== undefined && { key, onlyEndpoints: true }),
  });
  const timers = new SystemTimers();
  const confirm = () => client.principals({ endpoint: address, timeoutMs: CONFIRM_MS });
  const authenticator =
    config.auth === "off" ? undefined : new Authenticator({ table: principals, confirm, timers });
  const consoleService = new ConsoleService(options, timers);
  const gateway = new Gateway(
    {
      version: VERSION,
      node,
      address,
      connectionsMax: connectionsMax(),
      tls,
      openHost: config.auth === "off" ? config.listen.host : undefined,
      loopDelays: options.loopDelays,
    },
    {
      client,
      timers,
      clock: new SystemClock(),
      random: new SystemRandom(),
      crypto: new SystemCrypto(),
      authenticate: authenticator?.authenticate ?? admitWithoutToken,
      consoleSource: consoleService,
      onFault: (error) => log("error", "http_fault", { detail: detailOf(error) }),
    },
  );
  try {
    const listening = await gateway.listen(config.listen);
    log("info", "http_started", { url: urlOf(listening, { tls }), auth: config.auth });
  } catch (error) {
    client.close();
    throw bindProblem(config.listen, error);
  }
  consoleService.start();
  const watching = config.tls && watchCertificate(config.tls, { gateway, timers, log });
  return {
    figures: () => gateway.figures,
    close: async () => {
      watching?.cancel();
      authenticator?.close();
      await gateway.close();
      consoleService.close();
      client.close();
    },
  };
}

const admitWithoutToken: Authenticate = async (credentials) =>
  tokenOverPlain(credentials) ?? admitAnonymous(credentials);

function watchCertificate(
  paths: TlsPaths,
  { gateway, timers, log }: { readonly gateway: Gateway; readonly timers: Timers; readonly log: Log },
): Timer {
  return watchTls(paths, timers, {
    onPair: (pair) => {
      gateway.renewTls(pair);
      log("info", "http_certificate_renewed", { cert: paths.cert });
    },
    onProblem: (reason) => log("error", "http_certificate_kept", { reason }),
  });
}

function bindProblem({ host, port }: Address, error: unknown): ProgramError {
  const { code } = error as NodeJS.ErrnoException;
  const why = code === "EADDRINUSE" ? "the port is in use" : (code ?? String(error));
  const message = `cannot listen on ${host}:${port} for HTTP: ${why}; choose another with http.listen, or set it to off`;
  return new ProgramError(message, { exitCode: EXIT_CODES.local, code: "bind", cause: error });
}

/** The connection limit that leaves the node enough descriptors. */
function connectionsMax(): number {
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
    const limit = soft === undefined ? CONNECTIONS_MAX : Number(soft) - DESCRIPTORS_KEPT;
    return Math.max(16, Math.min(CONNECTIONS_MAX, limit));
  } catch {
    return CONNECTIONS_MAX;
  }
}

function detailOf(error: unknown): string {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return text.replaceAll("\n", " | ");
}

import { isIP } from "node:net";
import type { Client } from "../../../client/client.ts";
import type { RequestOptions } from "../../../client/options.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { DEFAULT_PORT, isUrl } from "../../../core/base/text/endpoint-text.ts";
import { systemLookup } from "../../../system/io/system-lookup.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import type { Run, Session } from "../program/command.ts";
import { typedEndpoint } from "../syntax/member-address.ts";
import { accessOf, type ClusterAccess, keyAdvice, keyOptionsOf } from "./cluster-access.ts";
import { type AccessOptions, openAccess } from "./shared-clients.ts";

const TIMEOUT_MS = 5_000;
/** A slower name server is left to the client, and counts against its timeout. */
const LOOKUP_MS = 500;
/** A change can be retried under its request id for this long. */
const REPEATABLE_MS = 10 * 60_000;

/**
 * Runs `use` with a client configured by the global options and the environment. Outside a session, the client is
 * closed afterwards.
 */
export async function withClient<T>(run: Run, use: (client: Client) => Promise<T>): Promise<T> {
  const access = await accessOf(run);
  const { caFile } = access;
  const options = {
    endpoints: await endpointsOf(run, access),
    ...(caFile && { caFile: caFile[1] }),
    timeoutMs: timeoutOf(run),
    repeatableMs: REPEATABLE_MS,
    ...keyOptionsOf(run, access),
  };
  const explained = (client: Client): Promise<T> =>
    use(client).catch(async (error: unknown) => {
      const hasKey = (options.key ?? options.keyFile ?? options.root) !== undefined;
      if (
        hasKey ||
        !(error instanceof KvdError) ||
        error.failure.code !== "forbidden" ||
        client.clusterId.length > 0
      )
        throw error;
      throw new KvdError({ ...error.failure, message: `${error.message}; ${await keyAdvice(run)}` });
    });
  if (run.session !== undefined) return withShared(run.session, run.timeUp, options, explained);
  await using client = await openAccess(options);
  run.timeUp?.addEventListener("abort", () => client.close());
  run.timeUp?.throwIfAborted();
  return await explained(client);
}

async function withShared<T>(
  { clients, interrupt }: Session,
  timeUp: AbortSignal | undefined,
  options: AccessOptions,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  try {
    const client = await clients.open(options);
    timeUp?.addEventListener("abort", () => clients.close());
    timeUp?.throwIfAborted();
    if (interrupt.aborted) throw interrupted();
    return await use(client);
  } catch (error) {
    const isCertain = !(error instanceof KvdError) || error.failure.outcome === "not_applied";
    if (interrupt.aborted && isCertain) throw interrupted(error);
    throw error;
  }
}

/** The prefix of all keys that the user may read: its principal's, or else the empty one. */
export async function ownPrefix(run: Run, client: Client, options: RequestOptions = {}): Promise<Uint8Array> {
  if ((await accessOf(run)).keyFile === undefined) return EMPTY_BYTES;
  return (await client.ping(undefined, options)).prefix ?? EMPTY_BYTES;
}

/** The error of a command that Ctrl-C canceled. */
export function interrupted(cause?: unknown): ProgramError {
  return new ProgramError("interrupted", { reason: "interrupted", code: "interrupted", cause });
}

/** The configured endpoints, or the default port on this host. */
export async function endpointsOf(run: Run, access?: ClusterAccess): Promise<readonly Address[]> {
  const { endpoints } = access ?? (await accessOf(run));
  if (endpoints === undefined) return [{ host: "127.0.0.1", port: DEFAULT_PORT }];
  const [where, text] = endpoints;
  const addresses = text
    .split(",")
    .filter((part) => part.trim() !== "")
    .map((part) => typedEndpoint(part, `${where}: '${part}'`));
  if (addresses.length === 0)
    throw usageError(`${where} contains no endpoint; expected HOST:PORT[,HOST:PORT...]`);
  const urls = addresses.filter(({ host }) => isUrl(host));
  if (urls.length === 0) await refuseUnknownHosts(run, addresses);
  else if (urls.length < addresses.length)
    throw usageError(`${where} has both URLs and UDP addresses: use only one kind`);
  return addresses;
}

/**
 * Fails early if no host name resolves. The client does its own lookups, and repeats them when a host is
 * unreachable.
 */
async function refuseUnknownHosts(run: Run, addresses: readonly Address[]): Promise<void> {
  const hosts = addresses.map(({ host }) => host);
  if (hosts.some((host) => isIP(host) !== 0)) return;
  if (!(await areAllUnknown(hosts, Math.min(timeoutOf(run), LOOKUP_MS)))) return;
  // An earlier run of the command may have been applied.
  const isRepeat = run.args.has("request-id");
  const named = hosts.map((host) => `'${host}'`).join(", ");
  const message =
    hosts.length === 1
      ? `the host ${named} cannot be resolved`
      : `none of the hosts ${named} can be resolved`;
  throw new ProgramError(isRepeat ? `outcome unknown: ${message}` : message, {
    reason: isRepeat ? "unknown" : "notApplied",
    code: "unknown_host",
  });
}

function areAllUnknown(hosts: readonly string[], waitMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    let left = hosts.length;
    const timer = new SystemTimers().after(waitMs, () => resolve(false));
    for (const host of hosts)
      systemLookup("both")(host, (found) => {
        if (found.length === 0 && --left > 0) return;
        timer.cancel();
        resolve(found.length === 0);
      });
  });
}

/** How long one request may take, in ms. */
export function timeoutOf(run: Run, defaultMs = TIMEOUT_MS): number {
  const text = run.terminal.environment["KVD_TIMEOUT"];
  return timeLimitOf(run) ?? (text ? parseDuration(text, "KVD_TIMEOUT") : defaultMs);
}

/** The `--timeout` of the command or its script, in ms. Only this ends a wait or a stream; KVD_TIMEOUT never does. */
export function timeLimitOf({ args, session }: Run): number | undefined {
  const text = args.optionalText("timeout") ?? session?.timeout;
  return text === undefined ? undefined : parseDuration(text, "--timeout");
}

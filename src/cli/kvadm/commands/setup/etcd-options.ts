import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { HAND_WRITTEN_BYTES_MAX, readText } from "../../../../system/files/text-file.ts";
import type { EtcdAccess } from "../../../../tools/migration/import/source.ts";
import type { Run } from "../../../shared/program/command.ts";

const ETCD_PORT = 2379;
const ENDPOINT = /^(?:(https?):\/\/)?([\w.-]+|\[[\da-f:.]+\])(?::(\d+))?\/?$/i;
const PEM_FILE = { name: "a certificate or key", bytesMax: 4 * HAND_WRITTEN_BYTES_MAX };

/** Reads the etcdctl-compatible options and environment variables. Throws a usage error. */
export async function etcdAccessOf(run: Run): Promise<EtcdAccess> {
  const login = await etcdLoginOf(run);
  const scheme = Object.keys(login.tls).length === 0 ? "http" : "https";
  const endpoints = run.args.text("etcd").split(",");
  return { urls: endpoints.map((endpoint) => urlOf(endpoint.trim(), scheme)), ...login };
}

/** Reads the etcd connection options, excluding endpoints. */
export async function etcdLoginOf(run: Run): Promise<Omit<EtcdAccess, "urls">> {
  return { tls: await tlsOf(run), user: userOf(run) };
}

function settingOf({ args, terminal }: Run, name: string): string | undefined {
  return (args.optionalText(name) ?? terminal.environment[`ETCDCTL_${name.toUpperCase()}`]) || undefined;
}

function urlOf(endpoint: string, defaultScheme: string): string {
  const [, scheme = defaultScheme, host, port = ETCD_PORT] = ENDPOINT.exec(endpoint) ?? [];
  const url = `${scheme}://${host}:${port}`;
  if (host !== undefined && URL.canParse(url)) return url;
  throw usageError(`'${endpoint}' is not a valid etcd endpoint; expected HOST:PORT or https://HOST:PORT`);
}

async function tlsOf(run: Run): Promise<EtcdAccess["tls"]> {
  const [ca, cert, key] = await Promise.all(
    ["cacert", "cert", "key"].map((name) => {
      const path = settingOf(run, name);
      return path === undefined ? undefined : readText(path, PEM_FILE);
    }),
  );
  if ((cert === undefined) !== (key === undefined))
    throw usageError(
      "an etcd client certificate requires both --cert and --key; use --key-file for the kvd access key",
    );
  if (ca !== undefined) demand(() => new X509Certificate(ca), "--cacert is not a certificate in PEM format");
  const authority = ca === undefined ? {} : { ca };
  if (cert === undefined || key === undefined) return authority;
  const problem = "--cert and --key are not a certificate and its unencrypted key in PEM format";
  demand(() => createSecureContext({ cert, key }), problem);
  return { ...authority, cert, key };
}

function demand(parse: () => unknown, problem: string): void {
  try {
    parse();
  } catch (cause) {
    throw new ProgramError(problem, { reason: "usage", code: "usage", cause });
  }
}

function userOf(run: Run): EtcdAccess["user"] {
  const [user, password] = [settingOf(run, "user"), settingOf(run, "password")];
  if (user === undefined && password === undefined) return undefined;
  if (user === undefined) throw usageError("an etcd password requires --user NAME");
  if (password !== undefined) return { name: user, password };
  const colon = user.indexOf(":");
  if (colon === -1)
    throw usageError(`etcd's user '${user}' needs a password: set ETCDCTL_PASSWORD or --password`);
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}

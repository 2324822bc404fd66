import type { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../../../client/client.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { localError, usageError } from "../../../../core/base/program-error.ts";
import type { Member } from "../../../../core/paxos/membership/membership.ts";
import {
  AUTHORITY_CERT_FILE,
  AUTHORITY_CERT_MODE,
  AUTHORITY_KEY_FILE,
  AUTHORITY_VALID_MS,
  Authority,
  NODE_VALID_MS,
} from "../../../../system/certificates/authority.ts";
import { outputFile } from "../../../../system/files/output-file.ts";
import { renameDurably, WholeFile } from "../../../../system/files/whole-file.ts";
import {
  certificatesIn,
  expiryDayOf,
  expiryMsOf,
  hostsOf,
  isSignedBy,
} from "../../../../system/io/certificates.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { compareNames, memberNamed } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Json, Result, Text } from "../../../shared/program/result.ts";
import { accessOf, isEncrypted, keyOptionsOf } from "../../../shared/session/cluster-access.ts";
import { withClient } from "../../../shared/session/session.ts";
import { ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { findPrincipal } from "../../secrets/admin-client.ts";
import {
  authorityDirectoryOf,
  authorityOf,
  CA_OPTION,
  certifiedHost,
  furtherHostsOf,
  HOST_OPTION,
  validMsOf,
} from "../../secrets/certificate-options.ts";
import { clientCertificate, earlierCertificate } from "../../secrets/client-certificate.ts";
import { isDue, keptLifetimeMs, renewalObstacle } from "../../secrets/due-certificate.ts";
import { writeSecretDirectory } from "../../secrets/secret-directory.ts";
import { sharedHostsOf } from "../../secrets/shared-hosts.ts";

const valid = (byDefault: string) =>
  ({ valid: { type: "string", describe: `validity period: 90d, 12h [${byDefault}]` } }) as const;

/** `kvadm cert`. */
export const certCommand: Command = {
  usage: "cert",
  describe: "manage the CA and TLS certificates",
  commands: [
    {
      usage: "ls",
      describe: "list node certificates",
      details: "Exits with code 1 if a node does not respond.",
      examples: [["$0 cert ls", "show each certificate's hosts and expiration date"]],
      run: list,
    },
    {
      usage: "renew [nodes..]",
      describe: "renew node certificates",
      details:
        "Running nodes start using the new certificates within five seconds. Without a quorum, root on a node can renew only that node's certificate.",
      positionals: { nodes: { type: "string", array: true, describe: "the members' names [all]" } },
      options: {
        ...CA_OPTION,
        ...HOST_OPTION,
        ...valid("unchanged, or 730d"),
        force: { type: "boolean", describe: "also replace certificates issued by another CA" },
        ...ifMissingOption("a node has a valid certificate from this CA for these hosts"),
        "if-expiring": {
          type: "string",
          describe:
            "renew only certificates from this CA that have expired or expire within this time, such as 90d",
        },
      },
      examples: [
        ["$0 cert renew", "all nodes; each certificate keeps its hosts"],
        ["$0 cert renew n1 --host kvd.example", "limit it to n1's address, loopback and this name"],
        ["$0 cert renew --if-expiring 90d", "idempotent; kvd-cert-renew.timer runs this daily"],
      ],
      run: (run) => (run.args.has("if-expiring") ? renewExpiring(run) : renew(run)),
    },
    {
      usage: "issue <id>",
      describe: "issue a client certificate",
      details: "The certificate authenticates a principal until its key is rotated or revoked.",
      positionals: { id: { type: "string", describe: "the principal's id" } },
      options: {
        ...CA_OPTION,
        ...valid("that of the replaced file, or until the CA expires"),
        out: {
          type: "string",
          describe: "the output file for the certificate and key, with mode 0600 [ID.pem]",
        },
        force: { type: "boolean", describe: "overwrite the output file if it exists" },
        ...ifMissingOption("the file holds a valid certificate for the principal's key"),
      },
      examples: [["$0 cert issue web", "then: curl --cacert ca.crt --cert web.pem https://..."]],
      run: issue,
    },
    {
      usage: "new-authority",
      describe: "create a CA for a cluster that has none",
      options: { ...CA_OPTION, ...valid("3650d"), ...ifMissingOption("the directory has a CA") },
      examples: [["$0 cert new-authority", "create it next to the admin key; then run kvadm cert renew"]],
      run: createAuthority,
    },
    {
      usage: "renew-authority",
      describe: "renew the CA certificate",
      details: "The CA key and all issued certificates remain valid.",
      options: { ...CA_OPTION, ...valid("unchanged") },
      examples: [["$0 cert renew-authority", "then run kvadm cert renew and distribute the new ca.crt"]],
      run: renewAuthority,
    },
  ],
};

/** A node's own certificate and then its CA's, or why they could not be fetched. */
type CertificateChain = readonly X509Certificate[] | string;

type Target = Pick<Member, "name" | "address">;

function list(run: Run): Promise<Result> {
  return forMembers(run, "certificates", async (client, { address }) =>
    certificatesIn(await client.operator.certificates(address)),
  );
}

async function renew(run: Run): Promise<Result> {
  const [further, validMs] = [furtherHostsOf(run), validMsOf(run)];
  const authority = await authorityOf(run);
  let changed = false;
  let isRefused = false;
  const result = await forMembers(run, "certificates_renewed", async (client, { name, address }) => {
    const held = certificatesIn(await client.operator.certificates(address));
    const [old] = held;
    const isForeign = old !== undefined && !authority.trusted.some((one) => isSignedBy(old, one));
    if (isForeign && !run.args.flag("force")) {
      isRefused = true;
      return "its certificate is from another CA, and its clients would refuse the new one: specify that CA with --ca, or add --force";
    }
    const members = client.members.map(({ name, ...address }) => ({ name, address }));
    const kept = further ?? (old ? hostsOf(old) : await sharedHostsOf(client, members, authority.trusted));
    const hosts = [address.host, ...kept];
    if (run.args.flag("if-missing") && old !== undefined && serves(old, authority, hosts)) return held;
    changed = true;
    const text = await authority.forNode(name, hosts.map(certifiedHost), validMs ?? keptLifetimeMs(held));
    return certificatesIn(await client.operator.installCertificate(address, text));
  });
  return {
    ...result,
    json: { ...result.json, changed },
    ...(isRefused && run.args.flag("if-missing") ? { status: EXIT_CODES.unsafe } : {}),
  };
}

async function renewExpiring(run: Run): Promise<Result> {
  const other = run.args.has("host") ? "host" : ["force", "if-missing"].find((name) => run.args.flag(name));
  if (other !== undefined) throw usageError(`--if-expiring cannot be used with --${other}`);
  const withinMs = parseDuration(run.args.text("if-expiring"), "--if-expiring", {
    msMax: AUTHORITY_VALID_MS,
  });
  const validMs = validMsOf(run);
  if (withinMs >= (validMs ?? NODE_VALID_MS))
    throw usageError(
      "--if-expiring must be shorter than --valid, or every run would renew every certificate",
    );
  const renewed: string[] = [];
  const foreign: string[] = [];
  const result = await forMembers(run, "certificates_renewed", async (client, { name, address }) => {
    const held = (await isEncrypted(run)) ? certificatesIn(await client.operator.certificates(address)) : [];
    const [old] = held;
    // A cluster without certificates needs no CA.
    if (old === undefined) return held;
    const authority = await authorityOf(run);
    if (!isSignedBy(old, authority.certificate)) foreign.push(name);
    if (!isDue(old, authority, withinMs)) return held;
    const obstacle = renewalObstacle(old, authority, (await client.status(address)).measures?.wallMs);
    if (obstacle !== undefined) return obstacle;
    const text = await authority.forNode(
      name,
      [address.host, ...hostsOf(old)].map(certifiedHost),
      validMs ?? keptLifetimeMs(held),
    );
    const installed = await client.operator.installCertificate(address, text);
    renewed.push(name);
    return certificatesIn(installed);
  });
  renewed.sort(compareNames);
  // Otherwise a job that was given the wrong CA would look as if it worked.
  const skipped = foreign
    .sort(compareNames)
    .map((name) => `skipped: ${name} has a certificate from another CA\n`);
  return {
    ...result,
    json: { ...result.json, changed: renewed.length > 0, renewed, other_issuer: foreign },
    text: [result.text, skipped, `renewed: ${renewed.join(", ") || "none"}\n`],
  };
}

function serves(certificate: X509Certificate, authority: Authority, hosts: readonly string[]): boolean {
  const own = hostsOf(certificate).map(certifiedHost);
  return authority.vouchesFor(certificate) && hosts.every((host) => own.includes(certifiedHost(host)));
}

/** Runs on the given members (default: all) and prints their certificates. Continues after a failure. */
function forMembers(
  run: Run,
  kind: string,
  act: (client: Client, member: Target) => Promise<CertificateChain>,
): Promise<Result & { readonly json: Json; readonly text: Text }> {
  return withClient(run, async (client) => {
    const names = [...new Set(run.args.texts("nodes"))];
    const isRoot = keyOptionsOf(run, await accessOf(run)).root !== undefined;
    const all = await membersOf(client, isRoot || names.length === 1);
    const members = names.length === 0 ? all : names.map((one) => memberNamed(all, one));
    const nodes = await Promise.all(
      members.map(async (member) => ({ name: member.name, held: await act(client, member).catch(reasonOf) })),
    );
    const rows = nodes.flatMap(({ name, held }) => (typeof held === "string" ? [] : [rowOf(name, held)]));
    const notes = nodes.flatMap(({ name, held }) =>
      typeof held === "string" ? [{ note: `kvadm: ${name}: ${held}\n` }] : [],
    );
    return {
      kind,
      json: { nodes: nodes.map(({ name, held }) => jsonOf(name, held)) },
      text: [
        rows.length === 0 ? "" : tableText(run, ["NODE", "EXPIRES", "AUTHORITY EXPIRES", "HOSTS"], rows),
        notes,
      ],
      status: notes.length === 0 ? EXIT_CODES.done : EXIT_CODES.negative,
    };
  });
}

/** Root can repair its own node without a leader, using the member list that the nodes report. */
async function membersOf(client: Client, isRepair: boolean): Promise<readonly Target[]> {
  try {
    return (await client.operator.members()).membership.members;
  } catch (error) {
    if (!(isRepair && error instanceof KvdError && error.failure.retryable) || client.members.length === 0)
      throw error;
    return client.members.map(({ name, host, port }) => ({ name, address: { host, port } }));
  }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof KvdError)) throw error;
  const { code, message, retryable, outcome } = error.failure;
  const isSilent = code !== "no_leader" && (retryable || outcome === "unknown");
  return isSilent
    ? `${message}; check with kvadm status that it is running and reachable, and repeat the command`
    : message;
}

function rowOf(name: string, [own, authority]: readonly X509Certificate[]): readonly string[] {
  if (own === undefined) return [name, "-", "-", "-"];
  const hosts = hostsOf(own).map(certifiedHost).join(",");
  return [name, expiryDayOf(own), authority === undefined ? "-" : expiryDayOf(authority), hosts];
}

function jsonOf(node: string, held: CertificateChain): Json {
  if (typeof held === "string") return { node, error: held };
  const [own, authority] = held;
  return {
    node,
    expires: expiryOf(own),
    authority_expires: expiryOf(authority),
    hosts: own === undefined ? [] : hostsOf(own).map(certifiedHost),
  };
}

function expiryOf(certificate: X509Certificate | undefined): string | null {
  return certificate === undefined ? null : new Date(expiryMsOf(certificate)).toISOString();
}

async function issue(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const authority = await authorityOf(run);
  const principal = await withClient(run, (client) => findPrincipal(client, id));
  if (principal === undefined)
    throw usageError(`no principal is named '${id}'; create it with kvadm key create --id ${id} --cert FILE`);
  const file = outputFile(run.args.optionalPath("out") ?? `${id}.pem`).path;
  const earlier = earlierCertificate(run, file, authority, principal);
  const text = earlier?.toString() ?? (await clientCertificate(run, file, principal));
  if (earlier === undefined) await WholeFile.save(file, Buffer.from(text), run.args.flag("force"));
  const [certificate] = certificatesIn(text) as [X509Certificate];
  return {
    kind: "certificate",
    json: { id, file, expires: expiryOf(certificate), changed: earlier === undefined },
    text: `${id}  certificate and key in ${file}, valid until ${expiryDayOf(certificate)}\n`,
    value: `${file}\n`,
  };
}

async function createAuthority(run: Run): Promise<Result> {
  const directory = await authorityDirectoryOf(run);
  const next = "issue the node certificates with kvadm cert renew";
  const [certFile, keyFile] = [join(directory, AUTHORITY_CERT_FILE), join(directory, AUTHORITY_KEY_FILE)];
  // Use a temporary name until the key is written. A certificate on its own would suggest that the key is kept elsewhere.
  const waiting = `${certFile}.new`;
  if (run.args.flag("if-missing") && existsSync(keyFile)) {
    const isUnfinished = !existsSync(certFile) && existsSync(waiting);
    if (isUnfinished) await renameDurably(waiting, certFile);
    return authorityResult(directory, Authority.read(directory), next, isUnfinished);
  }
  const authority = await Authority.create(validMsOf(run));
  const taken = [certFile, keyFile].find(existsSync);
  if (taken !== undefined) {
    const message = `'${taken}' already exists, and is never overwritten: extend that CA with kvadm cert renew-authority, or specify another directory with --ca`;
    throw localError("exists", message);
  }
  if (!existsSync(directory)) await writeSecretDirectory(directory, authority.files);
  else {
    await WholeFile.save(waiting, Buffer.from(authority.trusted.join("")), true, AUTHORITY_CERT_MODE);
    await WholeFile.save(keyFile, Buffer.from(authority.files.get(AUTHORITY_KEY_FILE) ?? ""), false);
    await renameDurably(waiting, certFile);
  }
  return authorityResult(directory, authority, next);
}

async function renewAuthority(run: Run): Promise<Result> {
  const directory = await authorityDirectoryOf(run);
  const old = await authorityOf(run);
  const authority = await old.extended(validMsOf(run) ?? keptLifetimeMs([old.certificate]));
  await WholeFile.save(
    join(directory, AUTHORITY_CERT_FILE),
    Buffer.from(authority.trusted.join("")),
    true,
    AUTHORITY_CERT_MODE,
  );
  const next =
    "before the old certificate expires, run kvadm cert renew, and give each client this file and a new certificate (kvadm cert issue)";
  return authorityResult(directory, authority, next);
}

function authorityResult(
  directory: string,
  { certificate }: Authority,
  next: string,
  changed = true,
): Result {
  const file = join(directory, AUTHORITY_CERT_FILE);
  return {
    kind: "authority",
    json: { ca_file: file, expires: expiryOf(certificate), changed },
    text: `${file}: valid until ${expiryDayOf(certificate)}\nnext: ${next}\n`,
    value: `${file}\n`,
  };
}

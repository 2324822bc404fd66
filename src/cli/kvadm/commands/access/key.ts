import type { Client } from "../../../../client/client.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../../../core/base/limits.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { furtherAccessText, type OwnRights } from "../../../../core/kv/access/access-change.ts";
import { passwordTagOf } from "../../../../core/kv/access/certified.ts";
import { effectiveGrants, isPermanentAdmin, isWritingRole } from "../../../../core/kv/access/principal.ts";
import { invalidIdReason, principalNotFound } from "../../../../core/kv/operations/principal.ts";
import type { PrincipalItem } from "../../../../core/wire/reply-messages.ts";
import { SystemRandom } from "../../../../system/io/system-random.ts";
import { parseDuration, showDuration } from "../../../../system/text/duration.ts";
import { jsonBytes, showKey } from "../../../../system/text/key-text.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { isEncrypted } from "../../../shared/session/cluster-access.ts";
import { withClient } from "../../../shared/session/session.ts";
import { ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { KEY_OPTIONS } from "../../../shared/syntax/key-options.ts";
import { findPrincipal, withAdmin } from "../../secrets/admin-client.ts";
import { CA_OPTION } from "../../secrets/certificate-options.ts";
import { ensureKey, rightsText } from "../../secrets/ensured-key.ts";
import { issueKey, withKeyLock } from "../../secrets/issued-key.ts";
import { rotateKey } from "../../secrets/rotated-key.ts";
import { namesRights, RIGHTS_OPTIONS, wantedPasswordHash, wantedRights } from "./rights-options.ts";

const ID = { id: { type: "string", describe: "the principal's id" } } as const;
const DATA_DIR = {
  "data-dir": {
    type: "string",
    describe:
      "authenticate with the keys in this data directory instead of an admin key; -E must point to its node",
  },
} as const;
const FORMAT = { type: "string", choices: ["2"], describe: "the key format [2]" } as const;

/** `kvadm key create|ls|update|rotate|revoke`. */
export const keyCommand: Command = {
  usage: "key",
  describe: "manage principals and their access keys",
  commands: [
    {
      usage: "create",
      describe: "create a principal and print its token",
      details:
        "The token has the form ID.SECRET and is shown only once. To discard it with --quiet, as before a rotation, set KVD_DISCARD_TOKEN=true.",
      options: {
        ...KEY_OPTIONS,
        ...DATA_DIR,
        id: { type: "string", describe: "a name such as web or db1.example.org [random]" },
        ...RIGHTS_OPTIONS,
        ttl: { type: "string", describe: "remove the principal after this time: 30m, 12h, 90d [never]" },
        format: FORMAT,
        out: {
          type: "string",
          describe: "write the token to this new file with mode 0600, instead of printing it",
        },
        cert: { type: "string", describe: "also write a client certificate with its key to this new file" },
        ...CA_OPTION,
        ...ifMissingOption(
          "--id exists with these permissions, and the files hold its key; its expiry stays as it is",
        ),
      },
      examples: [
        ["$0 key create --id web --role read-only --prefix app/", "allow reading the keys under app/"],
        ["$0 key create --id shop --prefix cart/ --prefix stock/ --read conf/", "allow several prefixes"],
        ["$0 key create --id nightly --role backup --out nightly.key", "for a backup job"],
        ["$0 key create --id deploy --out deploy.key", "write the token to a file"],
        ["$0 key create --prefix app/ --ttl 1h", "for one CI job"],
        ["$0 key create --id k8s --cert k8s.pem", "for an application that authenticates with a certificate"],
      ],
      run: create,
    },
    { usage: "ls", describe: "list the principals, without their secrets", options: DATA_DIR, run: list },
    {
      usage: "update <id>",
      describe: "change a principal's permissions or password",
      details: "Its token and certificates remain valid.",
      positionals: ID,
      options: {
        ...KEY_OPTIONS,
        ...DATA_DIR,
        ...RIGHTS_OPTIONS,
        role: { ...RIGHTS_OPTIONS.role, describe: "the principal's role [unchanged]" },
        prefix: {
          ...RIGHTS_OPTIONS.prefix,
          describe: "replace its prefixes; may be repeated",
        },
        "remove-password": { type: "boolean", describe: "remove its password" },
        "keep-roles": { type: "boolean", describe: "let it keep the permissions of its etcd roles, too" },
      },
      examples: [
        ["$0 key update web --role read-write", "change the role, and keep the prefixes"],
        ["$0 key update web --prefix app/ --read conf/", "replace all of its prefixes with these two"],
        ["$0 key update web --password-file web.password", "set its password for etcd clients"],
      ],
      run: update,
    },
    {
      usage: "rotate <id>",
      describe: "replace a principal's secret",
      details: "Also invalidates its certificates. The new token is shown only once.",
      positionals: ID,
      options: {
        ...DATA_DIR,
        "keep-password": { type: "boolean", describe: "let its password for etcd clients stay valid" },
        grace: {
          type: "string",
          describe: "how long the old secret stays valid: 10m, 24h [none]",
        },
        format: FORMAT,
        out: {
          type: "string",
          describe: "write the token to this file with mode 0600, replacing the old one",
        },
        cert: {
          type: "string",
          describe: "also write a client certificate to this file, replacing the old one",
        },
        ...CA_OPTION,
      },
      examples: [
        ["$0 key rotate web --grace 1h", "allow an hour to distribute the new token"],
        [
          "$0 key rotate admin --data-dir /var/lib/kvd/main -E 10.0.0.1 --out admin.key",
          "recover a lost admin key; run as root on a node",
        ],
      ],
      run: rotateKey,
    },
    {
      usage: "revoke <id>",
      describe: "revoke a principal's access",
      details:
        "Names the keys that it created, which stay valid. Exits with code 1 if the principal does not exist.",
      positionals: ID,
      run: revoke,
    },
  ],
};

async function create(run: Run): Promise<Result> {
  const ifMissing = run.args.flag("if-missing");
  if (ifMissing && !run.args.has("id")) throw usageError("--if-missing requires --id");
  const id = run.args.optionalText("id") ?? randomId();
  const invalid = invalidIdReason(id);
  if (invalid !== undefined) throw new KvdError(invalid);
  const { role, prefix, grants } = wantedRights(run);
  const passwordHash = (await wantedPasswordHash(run)) ?? "";
  const ttl = run.args.optionalText("ttl");
  const ttlMs =
    ttl === undefined ? undefined : parseDuration(ttl, "--ttl", { msMin: TTL_MS_MIN, msMax: TTL_MS_MAX });
  const tell = (client: Client, verifier: Uint8Array) => {
    const principal = { id, role, prefix, grants, verifier, passwordHash };
    if (ttlMs !== undefined)
      return client.changeAccess({ kind: "add-expiring-principal", ...principal, ttlMs });
    return grants.length === 0 && passwordHash === ""
      ? client.createPrincipal(id, { role, prefix, verifier })
      : client.changeAccess({ kind: "add-principal", ...principal });
  };
  const issue = () => issueKey(run, { id, isRepeatable: false, verb: "created" }, tell);
  // An update of a revoked principal with this ID may still be running.
  if (!ifMissing) return run.args.has("id") ? withKeyLock(run, id, issue) : issue();
  return ensureKey(
    run,
    { id, role, prefix, grants, hasPassword: passwordHash !== "", expires: ttl !== undefined },
    tell,
  );
}

async function update(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const isRemoval = run.args.flag("remove-password");
  if (isRemoval && run.args.has("password-file"))
    throw usageError("specify either --password-file or --remove-password");
  const passwordHash = isRemoval ? "" : await wantedPasswordHash(run);
  if (passwordHash === undefined && !namesRights(run))
    throw usageError(
      "specify what to change: --role, --prefix, --read, --write, --all, --password-file or --remove-password",
    );
  // The new permissions are derived from the current ones, so an overlapping update would be lost.
  const updated = await withKeyLock(run, id, async (checkLock, client) => {
    const present = await principalOf(client, id);
    const rights = namesRights(run) ? wantedRights(run, present) : undefined;
    if (rights !== undefined) refuseWiderRoles(run, present, rights);
    checkLock();
    // Update permissions last, because an admin may be dropping its own.
    if (passwordHash !== undefined) await client.changeAccess({ kind: "set-password", id, passwordHash });
    if (rights !== undefined) await client.changeAccess({ kind: "set-rights", id, ...rights });
    try {
      checkLock();
    } catch (cause) {
      // The update is applied. Starting again would only hide that a delayed write may have undone another.
      const message = `outcome unknown: this update outlasted its lock, and may have undone a concurrent update of ${id}: check kvadm key ls`;
      throw new ProgramError(message, { reason: "unknown", code: "timeout", cause });
    }
    return {
      ...present,
      ...rights,
      changed:
        rightsText(rights ?? present) !== rightsText(present) ||
        Boolean(isRemoval ? present.passwordTag : passwordHash),
      ...(passwordHash !== undefined && { passwordTag: passwordTagOf(passwordHash) }),
    };
  });
  return {
    kind: "key",
    json: { ...jsonPrincipal(updated), changed: updated.changed },
    text: tableOf(run, [updated]),
  };
}

/** The permissions of etcd roles add to the principal's own. */
function refuseWiderRoles({ args }: Run, { id, roles }: PrincipalItem, { role, prefix }: OwnRights): void {
  if (roles === undefined || args.flag("keep-roles") || (isWritingRole(role) && prefix.length === 0)) return;
  throw usageError(
    `${id} would keep the permissions of its etcd roles (${roles.join(", ")}): revoke them with etcdctl user revoke-role, or add --keep-roles`,
  );
}

async function principalOf(client: Client, id: string): Promise<PrincipalItem> {
  const found = await findPrincipal(client, id);
  if (found === undefined) throw new KvdError(principalNotFound(id));
  return found;
}

async function revoke(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const { servedBy, principals } = await withClient(run, async (client) => {
    const before = await client.principals();
    if (await isEncrypted(run)) refuseLastAdmin(before.principals, id);
    const revoked = await client.revokePrincipal(id);
    // It may have created another key meanwhile. An admin that has revoked itself can no longer ask.
    return { ...(await client.principals().catch(() => before)), ...revoked };
  });
  const created = principals.filter(({ creator }) => creator === id).map((one) => one.id);
  const note = `kvadm: these keys were created under the id ${id}, and stay valid until you revoke them: ${created.join(", ")}\n`;
  return {
    kind: "key",
    json: { id, revoked: true, created, served_by: servedBy, changed: true },
    text: [`${id}  revoked\n`, created.length === 0 ? "" : { note }],
  };
}

/** An encrypted cluster without an admin can never change its keys or members again. */
function refuseLastAdmin(principals: readonly PrincipalItem[], id: string): void {
  const admins = principals.filter((one) => isPermanentAdmin({ ...one, expires: one.expiresMs }));
  if (admins.length !== 1 || admins[0]?.id !== id) return;
  throw new ProgramError(
    `${id} is the last admin, and the cluster cannot be managed without one: ` +
      `run 'kvadm key create --role admin' without --ttl first, or replace its secret with 'kvadm key rotate ${id}'`,
    { reason: "unsafe", code: "unsafe" },
  );
}

async function list(run: Run): Promise<Result> {
  const { principals } = await withAdmin(run, (client) => client.principals());
  return {
    kind: "keys",
    json: { count: principals.length, keys: principals.map(jsonPrincipal) },
    text: tableOf(run, principals),
    value: principals.map(({ id }) => `${id}\n`).join(""),
  };
}

function randomId(): string {
  return `k-${new SystemRandom().bytes(6).toHex()}`;
}

/** The columns after `FORMAT` appear only if a principal needs them. */
function tableOf(run: Run, principals: readonly PrincipalItem[]): ReturnType<typeof tableText> {
  const hasOrigin = principals.some(({ expiresMs, creator }) => expiresMs ?? creator);
  const hasMore = principals.some(furtherAccessText);
  const shown = (cells: readonly string[]): readonly string[] =>
    cells.filter((_, at) => at < 5 || (at < 7 ? hasOrigin : hasMore));
  const head = ["ID", "ROLE", "PREFIX", "GRACE", "FORMAT", "EXPIRES", "CREATOR", "ALSO"];
  return tableText(
    run,
    shown(head),
    principals.map((one) => shown([...rowOf(one), furtherAccessText(one) || "-"])),
  );
}

function rowOf({
  id,
  role,
  prefix,
  graceLeftMs,
  format,
  expiresMs,
  creator = "-",
}: PrincipalItem): readonly string[] {
  const grace = graceLeftMs === undefined ? "-" : showDuration(graceLeftMs);
  const expires = expiresMs === undefined ? "-" : new Date(expiresMs).toISOString().replace(/\.\d+/, "");
  return [id, role, prefix.length === 0 ? "-" : showKey(prefix), grace, String(format), expires, creator];
}

function jsonPrincipal(principal: PrincipalItem): Json {
  const { id, role, prefix, graceLeftMs, format, grants, roles, passwordTag, expiresMs, creator } = principal;
  const grace = graceLeftMs === undefined ? {} : { grace_left_ms: graceLeftMs };
  return {
    id,
    role,
    ...jsonBytes("prefix", prefix),
    ...grace,
    format,
    ...(expiresMs && { expires: new Date(expiresMs).toISOString() }),
    ...(creator && { creator }),
    ...(grants && {
      // Scripts look for the grants that they made, and audits for access to all keys.
      grants: [...new Set([...grants, ...effectiveGrants(principal)])].map(({ access, start, end }) => ({
        access,
        ...jsonBytes("start", start),
        ...(end && jsonBytes("end", end)),
      })),
    }),
    ...(roles && { roles }),
    ...(passwordTag && { has_password: true }),
  };
}

import { KvdError } from "../../../base/errors.ts";
import { ROTATION_GRACE_MS_MAX } from "../../../base/limits.ts";
import type { Client } from "../../../client/client.ts";
import { formatToken, newToken, verifierOf } from "../../../io/principal-token.ts";
import { SystemRandom } from "../../../io/system-random.ts";
import type { Role } from "../../../kv/principal.ts";
import { ROLES } from "../../../kv/principal.ts";
import type { PrincipalItem } from "../../../wire/reply-messages.ts";
import type { Command, Run } from "../../program/command.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { tableText } from "../../program/output.ts";
import { ProgramError } from "../../program/program-error.ts";
import type { Json, Result } from "../../program/result.ts";
import { accessOf } from "../../session/cluster-access.ts";
import { withClient } from "../../session/session.ts";
import { createTokenFile, replaceTokenFile, type TokenFile } from "../../settings/token-file.ts";
import { parseDuration, showDuration } from "../../syntax/duration.ts";
import { jsonBytes, showKey } from "../../syntax/key-text.ts";
import { KEY_OPTIONS, keyBoundOf } from "../kvcli/data-options.ts";

const ID = { id: { type: "string", describe: "the principal's id" } } as const;

/** `kvadm key create|ls|rotate|revoke`. */
export const keyCommand: Command = {
  usage: "key",
  describe: "manage access to the cluster: ids, roles, key prefixes and secrets",
  commands: [
    {
      usage: "create",
      describe: "create a principal and print its token ID.SECRET, which is shown only once",
      options: {
        ...KEY_OPTIONS,
        id: { type: "string", describe: "letters, digits, '_' and '-' [a random one]" },
        role: { type: "string", choices: ROLES, describe: "the principal's role [read-write]" },
        prefix: { type: "string", describe: "allow access only to keys with this prefix [all]" },
        out: {
          type: "string",
          describe: "write the token to this new file of mode 0600, instead of printing it",
        },
      },
      examples: [
        ["$0 key create --id web --role read-only --prefix app/", "allow reading the keys under app/"],
        ["$0 key create --id deploy --out deploy.key", "write the token to a file"],
      ],
      run: create,
    },
    { usage: "ls", describe: "list the principals, without their secrets", run: list },
    {
      usage: "rotate <id>",
      describe: "replace a principal's secret and print the new token, which is shown only once",
      positionals: ID,
      options: {
        grace: {
          type: "string",
          describe: "how long the old secret stays valid: 10m, 24h [not at all]",
        },
        out: {
          type: "string",
          describe: "write the token to this file of mode 0600, replacing the old one",
        },
      },
      examples: [["$0 key rotate web --grace 1h", "allow an hour to distribute the new token"]],
      run: rotate,
    },
    {
      usage: "revoke <id>",
      describe: "revoke a principal's access; status 1 if it does not exist",
      positionals: ID,
      run: revoke,
    },
  ],
};

async function create(run: Run): Promise<Result> {
  const id = run.args.optionalText("id") ?? randomId();
  const role = (run.args.optionalText("role") ?? "read-write") as Role;
  const prefix = keyBoundOf(run.args, run.args.optionalText("prefix") ?? "");
  return issue(run, { id, write: createTokenFile, verb: "created" }, (client, verifier) =>
    client.createPrincipal(id, { role, prefix, verifier }),
  );
}

async function rotate(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const text = run.args.optionalText("grace");
  const graceMs = text === undefined ? 0 : parseDuration(text, "--grace", { msMax: ROTATION_GRACE_MS_MAX });
  return issue(run, { id, write: replaceTokenFile, verb: "rotated" }, (client, verifier) =>
    client.rotatePrincipal(id, { verifier, graceMs }),
  );
}

async function revoke(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const { servedBy } = await withClient(run, async (client) => {
    if ((await accessOf(run)).keyFile !== undefined) await refuseLastAdmin(client, id);
    return client.revokePrincipal(id);
  });
  return { kind: "key", json: { id, revoked: true, served_by: servedBy }, text: `${id}  revoked\n` };
}

/** An encrypted cluster without an admin can never change its keys or members again. */
async function refuseLastAdmin(client: Client, id: string): Promise<void> {
  const { principals } = await client.principals();
  const admins = principals.filter(({ role, prefix }) => role === "admin" && prefix.length === 0);
  if (admins.length !== 1 || admins[0]?.id !== id) return;
  throw new ProgramError(
    `${id} is the last admin, and the cluster cannot be managed without one: ` +
      `run 'kvadm key create --role admin' first, or replace its secret with 'kvadm key rotate ${id}'`,
    { exitCode: EXIT_CODES.unsafe, code: "unsafe" },
  );
}

async function list(run: Run): Promise<Result> {
  const { principals } = await withClient(run, (client) => client.principals());
  return {
    kind: "keys",
    json: { count: principals.length, keys: principals.map(jsonPrincipal) },
    text: tableText(run, ["ID", "ROLE", "PREFIX", "GRACE"], principals.map(rowOf)),
    value: principals.map(({ id }) => `${id}\n`).join(""),
  };
}

interface Issue {
  readonly id: string;
  readonly write: (path: string, token: string) => Promise<TokenFile>;
  readonly verb: string;
}

/** Creates a token, registers its verifier with the cluster, and reveals the token once that is confirmed. */
async function issue(
  run: Run,
  { id, write, verb }: Issue,
  tell: (client: Client, verifier: Uint8Array) => Promise<unknown>,
): Promise<Result> {
  const made = newToken(id);
  const token = formatToken(made);
  const out = run.args.optionalPath("out");
  const file = out === undefined ? undefined : await write(out, token);
  try {
    await withClient(run, (client) => tell(client, verifierOf(made)));
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.outcome === "unknown")) {
      await file?.discard();
      throw error;
    }
    throw doubtful(error, { id, verb, file });
  }
  await file?.keep();
  return tokenResult({ id, token, out, verb });
}

interface Doubt {
  readonly id: string;
  readonly verb: string;
  readonly file: TokenFile | undefined;
}

/** The secret is gone unless a file holds it, so the same request cannot be made again. */
function doubtful(error: KvdError, { id, verb, file }: Doubt): ProgramError {
  const { code, message, outcome } = error.failure;
  const advice =
    file === undefined
      ? `see kvadm key ls, and rotate or revoke '${id}'`
      : `'${file.path}' holds the valid token if it was ${verb}; see kvadm key ls`;
  return new ProgramError(`outcome unknown: ${message}; ${advice}`, {
    exitCode: EXIT_CODES.unknown,
    code,
    details: { outcome, id },
    cause: error,
  });
}

interface Handed {
  readonly id: string;
  readonly token: string;
  readonly out: string | undefined;
  readonly verb: string;
}

function tokenResult({ id, token, out, verb }: Handed): Result {
  return {
    kind: "key",
    json: { id, ...(out === undefined ? { token } : { file: out }) },
    text: [
      out === undefined ? `${token}\n` : `${id}  ${verb}  token in ${out}\n`,
      out === undefined
        ? { note: `kvadm: ${id} ${verb}; this token is shown only once and is not stored\n` }
        : "",
    ],
    value: out === undefined ? `${token}\n` : `${out}\n`,
  };
}

function randomId(): string {
  return `k-${Buffer.from(new SystemRandom().bytes(6)).toString("hex")}`;
}

function rowOf({ id, role, prefix, graceLeftMs }: PrincipalItem): readonly string[] {
  const grace = graceLeftMs === undefined ? "-" : showDuration(graceLeftMs);
  return [id, role, prefix.length === 0 ? "-" : showKey(prefix), grace];
}

function jsonPrincipal({ id, role, prefix, graceLeftMs }: PrincipalItem): Json {
  const grace = graceLeftMs === undefined ? {} : { grace_left_ms: graceLeftMs };
  return { id, role, ...jsonBytes("prefix", prefix), ...grace };
}

import { EMPTY_BYTES } from "../../../../core/base/bytes.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import type { OwnRights } from "../../../../core/kv/access/access-change.ts";
import { prefixGrant } from "../../../../core/kv/access/grants.ts";
import {
  accessOfRole,
  isImplied,
  ROLES,
  type Role,
  takesPrefix,
} from "../../../../core/kv/access/principal.ts";
import type { PrincipalItem } from "../../../../core/wire/reply-messages.ts";
import { hashPassword, passwordProblem } from "../../../../system/io/passwords.ts";
import { PrivateFileError, readPrivateFile } from "../../../../system/io/private-file.ts";
import type { Run } from "../../../shared/program/command.ts";
import { print } from "../../../shared/program/output.ts";
import { keyBoundOf } from "../../../shared/syntax/key-options.ts";

export const RIGHTS_OPTIONS = {
  role: { type: "string", choices: ROLES, describe: "the principal's role [read-write]" },
  prefix: {
    type: "string",
    array: true,
    describe:
      "limit the role to keys with this prefix; may be repeated [all, or those of --read and --write]",
  },
  read: { type: "string", array: true, describe: "allow reading keys with this prefix; may be repeated" },
  write: {
    type: "string",
    array: true,
    describe: "allow writing, but not reading, keys with this prefix; may be repeated",
  },
  "password-file": {
    type: "string",
    describe: "a file with the password for etcd clients; surrounding spaces are ignored",
  },
} as const;

const PREFIX_OPTIONS = ["prefix", "read", "write"];

export function namesRights({ args }: Run): boolean {
  return ["role", ...PREFIX_OPTIONS].some((name) => args.has(name));
}

/** Parses the permission options. Any prefix option replaces all prefixes of the `present` principal. */
export function wantedRights(run: Run, present?: PrincipalItem): OwnRights {
  const named = run.args.optionalText("role") as Role | undefined;
  if (present && !PREFIX_OPTIONS.some((name) => run.args.has(name)))
    return withRole(present, named ?? present.role);
  const [prefix, ...others] = prefixesOf(run, "prefix");
  const further = (["read", "write"] as const).flatMap((access) =>
    prefixesOf(run, access).map((one) => prefixGrant(access, one)),
  );
  // With only --read or --write, the default role would allow all keys.
  const role =
    named ?? (prefix === undefined && further.length > 0 ? "none" : (present?.role ?? "read-write"));
  if (prefix !== undefined && !takesPrefix(role))
    throw usageError(`the role ${role} does not accept --prefix: use --role read-write or --role read-only`);
  const grants = [...others.map((one) => prefixGrant(accessOfRole(role), one)), ...further];
  return { role, prefix: prefix ?? EMPTY_BYTES, grants };
}

/** Without `--prefix`, a `--read` or `--write` that would add nothing to the role is meant to limit it. */
export function limitedRights(run: Run, rights: OwnRights): OwnRights {
  const { role, grants } = rights;
  const isNamed = run.args.has("read") || run.args.has("write");
  const implied = isNamed && grants.find((grant) => isImplied(rights, grant));
  if (!implied) return rights;
  if (run.args.has("prefix") || role === "admin" || role === "backup") {
    print(run, {
      note: `kvadm: warning: the role ${role} applies to all keys here, so --read and --write do not limit this user\n`,
    });
    return rights;
  }
  print(run, {
    note: `kvadm: warning: --read and --write replace the permissions of the role ${role}; to apply the role, name its keys with --prefix (--prefix '' means all keys)\n`,
  });
  return role === "read-only"
    ? { role, prefix: implied.start, grants: grants.filter((grant) => grant !== implied) }
    : { ...rights, role: "none" };
}

/** The new role applies to the same prefixes as the old one. */
function withRole({ role: old, prefix, grants = [] }: PrincipalItem, role: Role): OwnRights {
  if (!takesPrefix(role)) return { role, prefix: EMPTY_BYTES, grants: [] };
  if (old === "none" && role !== "admin")
    throw usageError(`specify the keys for the role ${role} with --prefix; --prefix '' means all keys`);
  const [from, access] = [accessOfRole(old), accessOfRole(role)];
  return {
    role,
    prefix,
    grants: grants.map((grant) => (grant.access === from ? { ...grant, access } : grant)),
  };
}

function prefixesOf(run: Run, option: string): readonly Uint8Array[] {
  const texts = run.args.texts(option);
  if (texts.some((text) => text.includes(",")))
    print(run, {
      note: `kvadm: --${option} is treated as one prefix, including the comma; repeat the option for multiple prefixes\n`,
    });
  return texts.map((text) => keyBoundOf(run.args, text));
}

/** Undefined without `--password-file`. The password itself never leaves this process. */
export async function wantedPasswordHash(run: Run): Promise<string | undefined> {
  const path = run.args.optionalPath("password-file");
  if (path === undefined) return undefined;
  const password = readPassword(path);
  const problem = /^.+$/.test(password)
    ? passwordProblem(password)
    : "it must contain the password on a single line";
  if (problem !== undefined) throw usageError(`cannot use '${path}': ${problem}`);
  return hashPassword(password);
}

function readPassword(path: string): string {
  try {
    return readPrivateFile(path);
  } catch (error) {
    throw error instanceof PrivateFileError ? usageError(error.message) : error;
  }
}

import { EMPTY_BYTES } from "../../../../core/base/bytes.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import type { OwnRights } from "../../../../core/kv/access/access-change.ts";
import {
  covers,
  type Grant,
  intervalText,
  prefixGrant,
  sortedGrants,
} from "../../../../core/kv/access/grants.ts";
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
  all: { type: "boolean", describe: "apply the role to all keys, or allow an empty prefix" },
  "password-file": {
    type: "string",
    describe: "a file with the password for etcd clients; surrounding spaces are ignored",
  },
} as const;

const PREFIX_OPTIONS = ["prefix", "read", "write", "all"];

export function namesRights({ args }: Run): boolean {
  return ["role", ...PREFIX_OPTIONS].some((name) => args.has(name));
}

/** Parses the permission options. Any prefix option replaces all prefixes of the `present` principal. */
export function wantedRights(run: Run, present?: PrincipalItem): OwnRights {
  const named = run.args.optionalText("role") as Role | undefined;
  if (present && !PREFIX_OPTIONS.some((name) => run.args.has(name)))
    return withRole(present, named ?? present.role);
  const typed = {
    prefix: prefixesOf(run, "prefix"),
    read: prefixesOf(run, "read"),
    write: prefixesOf(run, "write"),
  };
  const isForRole =
    run.args.flag("all") &&
    Object.values(typed)
      .flat()
      .every(({ length }) => length > 0);
  if (isForRole && typed.prefix.length > 0) throw usageError("specify either --all or --prefix");
  const [prefix, ...others] = isForRole ? [EMPTY_BYTES] : typed.prefix;
  const further = (["read", "write"] as const).flatMap((access) =>
    typed[access].map((one) => prefixGrant(access, one)),
  );
  // With only --read or --write, the default role would allow all keys.
  const role =
    named ?? (prefix === undefined && further.length > 0 ? "none" : (present?.role ?? "read-write"));
  if (prefix !== undefined && !takesPrefix(role))
    throw usageError(
      `the role ${role} does not accept --prefix or --all: use --role read-write or --role read-only`,
    );
  const grants = [...others.map((one) => prefixGrant(accessOfRole(role), one)), ...further];
  const rights = { role, prefix: prefix ?? EMPTY_BYTES, grants };
  const implied = further.find((grant) => isImplied(rights, grant));
  if (implied === undefined) {
    refuseCovered(role, typed.prefix, further);
    return rights;
  }
  if (role === "read-only" && prefix === undefined)
    return { role, prefix: implied.start, grants: grants.filter((grant) => grant !== implied) };
  throw usageError(
    `the role ${role} would apply to all keys, so --${implied.access} would not limit this user: ` +
      (takesPrefix(role) ? "name the role's keys with --prefix, or omit --role" : "omit --role"),
  );
}

/** Permissions add up, so one within the role's prefixes would only look like a restriction. */
function refuseCovered(role: Role, prefixes: readonly Uint8Array[], further: readonly Grant[]): void {
  const granted = sortedGrants(prefixes.map((one) => prefixGrant(accessOfRole(role), one)));
  const covered = further.find((grant) => covers(granted, grant));
  if (covered === undefined) return;
  throw usageError(
    `the role ${role} would apply to ${intervalText(covered)}, so --${covered.access} would not limit this user: ` +
      `permissions add up, so narrow --prefix, or omit that --${covered.access}`,
  );
}

/** The new role applies to the same prefixes as the old one. */
function withRole({ id, role: old, prefix, grants = [] }: PrincipalItem, role: Role): OwnRights {
  if (!takesPrefix(role)) return { role, prefix: EMPTY_BYTES, grants: [] };
  if (old === "none" && role !== "admin")
    throw usageError(`specify the keys for the role ${role} with --prefix, or all keys with --all`);
  if (role === "read-only") {
    const readable = grants.filter(({ access }) => access !== "write");
    return { role, prefix, grants: readable.map((grant) => ({ ...grant, access: "read" })) };
  }
  // The further prefixes of a read-only role are stored like those of --read.
  if (old === "read-only" && prefix.length > 0 && grants.some(({ access }) => access === "read"))
    throw usageError(
      `${id} reads several prefixes: name those that it may write with --prefix, and the others with --read`,
    );
  return { role, prefix, grants };
}

function prefixesOf({ args }: Run, option: string): readonly Uint8Array[] {
  const texts = args.texts(option);
  // An unset shell variable gives no value, or an empty one.
  if ((args.has(option) && texts.length === 0) || (texts.includes("") && !args.flag("all")))
    throw usageError(`--${option} is empty, which would mean all keys: specify a prefix, or add --all`);
  const literal = (character: string, code: string) =>
    `if the keys contain that ${character}, write it as \\x${code} with -k escaped`;
  if (texts.some((text) => text.includes("*")))
    throw usageError(`--${option} takes a prefix, not a pattern: omit the *; ${literal("*", "2a")}`);
  if (texts.some((text) => text.includes(",")))
    throw usageError(`--${option} takes one prefix: repeat the option for each; ${literal("comma", "2c")}`);
  return texts.map((text) => keyBoundOf(args, text));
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

import { rename } from "node:fs/promises";
import { toHex } from "../../../core/base/bytes.ts";
import type { KeyFormat } from "../../../core/base/verifier.ts";
import type { OwnRights } from "../../../core/kv/access/access-change.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import { prefixGrant } from "../../../core/kv/access/grants.ts";
import { accessOfRole, takesPrefix } from "../../../core/kv/access/principal.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { readKeyFile } from "../../../system/io/key-file.ts";
import { formatToken, newToken, type Token, verifierOf } from "../../../system/io/principal-token.ts";
import type { Run } from "../../shared/program/command.ts";
import { differs, findsEarlierFile } from "../../shared/syntax/if-missing.ts";
import { authorityOf } from "./certificate-options.ts";
import { earlierCertificate } from "./client-certificate.ts";
import { replaceTokenFile, waitingToken } from "./token-file.ts";

/** A principal as `kvadm key create --if-missing` describes it. */
export interface WantedKey extends OwnRights {
  readonly id: string;
  readonly format: KeyFormat;
  readonly hasPassword: boolean;
  register(verifier: Uint8Array): Promise<unknown>;
}

/**
 * Makes those of the principal, its `--out` and its `--cert` that are missing. The token waits in `FILE.new` until the cluster
 * has it. So a repetition finds it there, and never takes a revoked token in `FILE` for an unfinished one.
 */
export async function ensureKey(
  run: Run,
  wanted: WantedKey,
  found: PrincipalItem | undefined,
): Promise<{ readonly created: Token | undefined; readonly changed: boolean }> {
  const { id } = wanted;
  const [out, cert] = [run.args.optionalPath("out"), run.args.optionalPath("cert")];
  const authority = cert === undefined ? undefined : await authorityOf(run);
  if (found !== undefined) refuseOtherRights(run, wanted, found);
  const created = found === undefined ? await create(run, wanted, [out, cert]) : undefined;
  const keyTag = created === undefined ? (found?.keyTag ?? "") : keyTagOf(verifierOf(created));
  let changed = created !== undefined;
  const hasToken = (path: string) =>
    findsEarlierFile(run, path) && keyTagOf(verifierOf(readKeyFile(path))) === keyTag;
  if (out !== undefined && !hasToken(out)) {
    if (!hasToken(`${out}.new`))
      throw differs(
        `${id} exists, but '${out}' does not hold its token: kvadm key rotate ${id} --out ${out} makes a new one`,
      );
    await rename(`${out}.new`, out);
    changed = true;
  }
  if (cert && authority && earlierCertificate(run, cert, authority, { id, keyTag }) === undefined) {
    await WholeFile.save(cert, Buffer.from(await authority.forClient(id, keyTag)), false);
    changed = true;
  }
  return { created, changed };
}

async function create(
  run: Run,
  { id, format, register }: WantedKey,
  files: readonly [out: string | undefined, cert: string | undefined],
): Promise<Token> {
  const taken = files.find((path) => path !== undefined && findsEarlierFile(run, path));
  if (taken !== undefined)
    throw differs(
      `'${taken}' exists, but this cluster has no principal ${id}: remove the file, or name another`,
    );
  const [out] = files;
  const waiting = out === undefined ? undefined : waitingToken(out, id);
  const token = waiting ?? newToken(id, format);
  if (out !== undefined && token !== waiting) await replaceTokenFile(out, formatToken(token));
  await register(verifierOf(token));
  return token;
}

/** The cluster does not reveal a password's hash, so only its presence is compared. */
function refuseOtherRights({ args }: Run, wanted: WantedKey, found: PrincipalItem): void {
  const { id, format, hasPassword } = wanted;
  if (rightsText(found) !== rightsText(wanted) || hasPassword !== Boolean(found.passwordTag))
    throw differs(
      `${id} exists with other rights or another password: see kvadm key ls, and change it with kvadm key update`,
    );
  if (args.has("format") && format !== found.format)
    throw differs(
      `the key of ${id} has format ${found.format}: kvadm key rotate ${id} --format ${format} replaces it`,
    );
}

/** The same for any order of the prefixes. */
export function rightsText({
  role,
  prefix,
  grants = [],
}: Pick<PrincipalItem, "role" | "prefix" | "grants">): string {
  const all = takesPrefix(role) ? [prefixGrant(accessOfRole(role), prefix), ...grants] : grants;
  const texts = all.map(({ access, start, end }) => `${access} ${toHex(start)} ${end && toHex(end)}`);
  return [role, ...new Set(texts.sort())].join();
}

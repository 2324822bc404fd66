import type { OwnRights } from "../../../core/kv/access/access-change.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import { prefixGrant } from "../../../core/kv/access/grants.ts";
import { accessOfRole, takesPrefix } from "../../../core/kv/access/principal.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { readKeyFile } from "../../../system/io/key-file.ts";
import { verifierOf } from "../../../system/io/principal-token.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { differs, findsEarlierFile } from "../../shared/syntax/if-missing.ts";
import { findPrincipal, withAdmin } from "./admin-client.ts";
import { authorityOf } from "./certificate-options.ts";
import { earlierCertificate } from "./client-certificate.ts";
import { filesOf, issueKey, type Registration, withKeyLock } from "./issued-key.ts";
import { waitingFile, waitingToken } from "./token-file.ts";

/** The desired principal for `kvadm key create --if-missing`. */
interface WantedKey extends OwnRights {
  readonly id: string;
  readonly hasPassword: boolean;
  readonly expires: boolean;
}

/**
 * Creates whichever of the principal, `--out` and `--cert` are missing. The token stays in `FILE.new` until the cluster
 * accepts it, so a rerun finds it there and never mistakes a revoked token in `FILE` for a pending one.
 */
export function ensureKey(run: Run, wanted: WantedKey, tell: Registration): Promise<Result> {
  return withKeyLock(run, wanted.id, (checkLock) =>
    ensure(run, wanted, (client, verifier) => {
      checkLock();
      return tell(client, verifier);
    }),
  );
}

async function ensure(run: Run, wanted: WantedKey, tell: Registration): Promise<Result> {
  const { id } = wanted;
  const { out, cert } = filesOf(run);
  const found = await withAdmin(run, (client) => findPrincipal(client, id));
  if (found !== undefined) {
    refuseOtherRights(run, wanted, found);
    return completeFiles(run, found);
  }
  const taken = [out, cert].find((path) => path !== undefined && findsEarlierFile(run, path));
  if (taken !== undefined)
    throw differs(
      `'${taken}' exists, but this cluster has no principal ${id}: remove the file, or specify another`,
    );
  const waiting = out === undefined ? undefined : waitingToken(out, id);
  return issueKey(run, { id, waiting, isRepeatable: true, verb: "created" }, tell);
}

async function completeFiles(run: Run, { id, keyTag = "" }: PrincipalItem): Promise<Result> {
  const { out, cert } = filesOf(run);
  const authority = cert === undefined ? undefined : await authorityOf(run);
  let changed = false;
  const hasToken = (path: string) =>
    findsEarlierFile(run, path) && keyTagOf(verifierOf(readKeyFile(path))) === keyTag;
  if (out !== undefined && !hasToken(out)) {
    if (!hasToken(`${out}.new`))
      throw differs(
        `${id} exists, but '${out}' does not hold its token: kvadm key rotate ${id} --out ${out} creates a new one`,
      );
    await waitingFile(out).keep();
    changed = true;
  }
  if (cert && authority && earlierCertificate(run, cert, authority, { id, keyTag }) === undefined) {
    await WholeFile.save(cert, Buffer.from(await authority.forClient(id, keyTag)), false);
    await waitingFile(cert).discard();
    changed = true;
  }
  return {
    kind: "key",
    json: { id, file: out, cert_file: cert, changed },
    // Scripts read the token from stdout.
    text: { note: `kvadm: ${id} already exists${changed ? ", and now has its files" : ""}\n` },
    value: out === undefined ? "" : `${out}\n`,
  };
}

/** The cluster does not reveal a password's hash, so only its presence is compared. */
function refuseOtherRights(run: Run, wanted: WantedKey, found: PrincipalItem): void {
  const { id, hasPassword } = wanted;
  if (
    rightsText(found) !== rightsText(wanted) ||
    found.roles !== undefined ||
    hasPassword !== Boolean(found.passwordTag)
  )
    throw differs(
      `${id} exists with different permissions or a different password: see kvadm key ls, and change it with kvadm key update`,
    );
  if (wanted.expires !== (found.expiresMs !== undefined))
    throw differs(
      `${id} exists, but ${wanted.expires ? "never expires" : "expires"}: revoke it, and create it again`,
    );
  if (run.args.has("format") && found.format === 1)
    throw differs(`the key of ${id} has format 1: kvadm key rotate ${id} replaces it`);
}

/** Independent of the order of the prefixes. */
export function rightsText({
  role,
  prefix,
  grants = [],
}: Pick<PrincipalItem, "role" | "prefix" | "grants">): string {
  const all = takesPrefix(role) ? [prefixGrant(accessOfRole(role), prefix), ...grants] : grants;
  const texts = all.map(({ access, start, end }) => `${access} ${start.toHex()} ${end?.toHex()}`);
  return [role, ...new Set(texts.sort())].join();
}

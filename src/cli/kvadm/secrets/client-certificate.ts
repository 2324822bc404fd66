import type { X509Certificate } from "node:crypto";
import { subjectOf } from "../../../core/kv/access/certified.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import type { Authority } from "../../../system/certificates/authority.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { isRegularFile, readSavedText } from "../../../system/io/private-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { differs, findsEarlierFile } from "../../shared/syntax/if-missing.ts";
import { authorityOf, validMsOf } from "./certificate-options.ts";
import { keptClientLifetimeMs } from "./due-certificate.ts";

/** Issues the PEM text for `path`. It keeps the lifetime of the principal's certificate in that file. */
export async function clientCertificate(
  run: Run,
  path: string,
  { id, keyTag = "" }: Pick<PrincipalItem, "id" | "keyTag">,
): Promise<string> {
  const authority = await authorityOf(run);
  const old = certificateAt(path);
  const isOwn = old?.subject.split("\n").includes(`CN=${id}`);
  const keptMs = old && isOwn ? keptClientLifetimeMs(old, authority.trusted) : undefined;
  return authority.forClient(id, keyTag, validMsOf(run) ?? keptMs);
}

function certificateAt(path: string): X509Certificate | undefined {
  try {
    return isRegularFile(path) ? certificatesIn(readSavedText(path).text)[0] : undefined;
  } catch {
    return undefined;
  }
}

/** The existing certificate for `--if-missing`. Throws a ProgramError if it does not match the principal's key. */
export function earlierCertificate(
  run: Run,
  path: string,
  authority: Authority,
  { id, keyTag = "" }: Pick<PrincipalItem, "id" | "keyTag">,
): X509Certificate | undefined {
  if (!findsEarlierFile(run, path)) return undefined;
  const [found] = certificatesIn(readSavedText(path).text);
  const { OU, CN } = subjectOf(id, keyTag);
  // Node's `toLegacyObject` breaks `node:tls` if that is loaded later.
  if (found?.subject === `OU=${OU}\nCN=${CN}` && authority.vouchesFor(found)) return found;
  throw differs(
    `'${path}' is not a valid certificate of this CA for the key of ${id}: replace it with kvadm cert issue ${id} --out ${path} --force`,
  );
}

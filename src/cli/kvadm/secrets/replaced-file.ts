import { certificatesIn } from "../../../system/io/certificates.ts";
import { parseToken } from "../../../system/io/principal-token.ts";
import { isRegularFile, readSavedText } from "../../../system/io/private-file.ts";
import { differs } from "../../shared/syntax/if-missing.ts";

/** PEM, or a key in hexadecimal digits or base64, as in a node's files and in tokens. */
const SECRET = /-----BEGIN |[\w-]{43}/;

/** Throws unless `wanted` can replace the file without the loss of another secret, which may have no copy. */
export function refuseOtherSecret(path: string, wanted: string, isOwn: (text: string) => boolean): void {
  const text = isRegularFile(path) ? readSavedText(path).text.trim() : "";
  if (SECRET.test(text) && !isOwn(text))
    throw differs(`'${path}' holds a key or certificate, and is not ${wanted}: name another file`);
}

/** The same for the token and the certificate of a principal. */
export function refuseOtherPrincipal(id: string, out: string | undefined, cert: string | undefined): void {
  if (out) refuseOtherSecret(out, `a token of ${id}`, (text) => parseToken(text)?.id === id);
  for (const path of cert ? [cert, `${cert}.new`] : [])
    refuseOtherSecret(path, `a certificate of ${id}`, (text) => isCertificateOf(id, text));
}

function isCertificateOf(id: string, text: string): boolean {
  try {
    return certificatesIn(text)[0]?.subject.split("\n").includes(`CN=${id}`) === true;
  } catch {
    return false;
  }
}

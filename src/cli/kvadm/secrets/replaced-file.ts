// Scripts reuse one output file for successive secrets. It may hold the only copy, so its content is never destroyed.

import type { X509Certificate } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { secretsPath } from "../../../node/storage/directory/text-files.ts";
import { CERTIFICATE_FILE } from "../../../node/storage/format/schema.ts";
import { local, renameDurably } from "../../../system/files/whole-file.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { parseToken } from "../../../system/io/principal-token.ts";
import { isRegularFile, readSavedText } from "../../../system/io/private-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import { earlierPlanIn } from "../../shared/settings/new-node.ts";
import { differs } from "../../shared/syntax/if-missing.ts";

/** Matches PEM, or a hex or base64 key as used in node files and tokens. */
const SECRET = /-----BEGIN |[\w-]{43}/;
const CA_OR_NODE_KEY = /-----BEGIN |\b[0-9a-f]{64}\b/;

/**
 * Returns `[path]` if the file may hold a secret other than `wanted`, for `setAside`. Throws if the cluster or this command
 * depends on the file.
 */
export async function otherSecretAt(
  run: Run,
  path: string,
  wanted: string,
  isOwn: (text: string) => boolean,
): Promise<readonly string[]> {
  if (!isRegularFile(path)) return [];
  const text = readableText(path);
  // An unreadable or binary file may hold anything.
  if (text === undefined) return [path];
  if (!SECRET.test(text) || isOwn(text)) return [];
  if (!(await isInUse(run, path, text))) return [path];
  throw differs(`'${path}' holds a key or certificate, and is not ${wanted}: specify another file`);
}

/** Applies the same check to a principal's token and certificate. */
export async function otherPrincipalsAt(
  run: Run,
  id: string,
  { out, cert }: { readonly out: string | undefined; readonly cert: string | undefined },
): Promise<readonly string[]> {
  const isToken = (text: string) => parseToken(text)?.id === id;
  const isCertificate = (text: string) =>
    certificateIn(text)?.subject.split("\n").includes(`CN=${id}`) === true;
  const wanted = `a certificate of ${id}`;
  if (cert && (await otherSecretAt(run, `${cert}.new`, wanted, isCertificate)).length > 0)
    throw differs(`'${cert}.new' already exists and is not ${wanted}: specify another --cert`);
  return [
    ...(out ? await otherSecretAt(run, out, `a token of ${id}`, isToken) : []),
    ...(cert ? await otherSecretAt(run, cert, wanted, isCertificate) : []),
  ];
}

/** Renames each file to `FILE.replaced-N`. It warns, because that leaves a secret behind. */
export async function setAside(run: Run, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    let number = 1;
    while (existsSync(`${path}.replaced-${number}`)) number++;
    const copy = `${path}.replaced-${number}`;
    await local(copy, () => renameDurably(path, copy));
    warn(
      run,
      `'${path}' held another secret, which is kept in '${copy}'; delete that copy if you do not need it`,
    );
  }
}

/** Whether the file is this command's own access key, or belongs to a CA or a node. */
async function isInUse(run: Run, path: string, text: string): Promise<boolean> {
  if (parseToken(text) !== undefined) return isSameFile(path, (await accessOf(run)).keyFile?.[1]);
  if (earlierPlanIn(path) !== undefined) return false;
  if (certificateIn(text)?.ca !== false) return CA_OR_NODE_KEY.test(text);
  return basename(path) === CERTIFICATE_FILE && secretsPath(dirname(path)) !== undefined;
}

function isSameFile(path: string, other = ""): boolean {
  return isRegularFile(other) && realpathSync(path) === realpathSync(other);
}

function readableText(path: string): string | undefined {
  try {
    return readSavedText(path).text.trim();
  } catch {
    return undefined;
  }
}

function certificateIn(text: string): X509Certificate | undefined {
  try {
    return certificatesIn(text)[0];
  } catch {
    return undefined;
  }
}

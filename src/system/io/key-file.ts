import { parseToken, type Token } from "./principal-token.ts";
import { isRegularFile, PrivateFileError, readPrivateFile } from "./private-file.ts";

/** Reads a file that contains only a token. Throws a PrivateFileError. */
export function readKeyFile(path: string): Token {
  const token = parseToken(readPrivateFile(path).trim());
  if (token !== undefined) return token;
  throw new PrivateFileError(
    `'${path}' contains no key: expected one ID.SECRET line, as written by 'kvadm key create --out' and 'kvadm cluster new --out'`,
  );
}

/** Rereads the token. Undefined if the file is unusable, or is a pipe, where a second read could block. */
export function readKeyFileAgain(path: string): Token | undefined {
  try {
    return isRegularFile(path) ? readKeyFile(path) : undefined;
  } catch {
    return undefined;
  }
}

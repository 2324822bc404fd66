import { parseToken, type Token } from "./principal-token.ts";
import { isRegularFile, PrivateFileError, readPrivateFile } from "./private-file.ts";

/** Reads a file that contains only a token. Throws a PrivateFileError. */
export function readKeyFile(path: string): Token {
  const token = parseToken(textOf(path).trim());
  if (token !== undefined) return token;
  throw new PrivateFileError(
    `'${path}' contains no key: expected one ID.SECRET line, as written by 'kvadm key create --out' and 'kvadm cluster new --out'`,
  );
}

function textOf(path: string): string {
  try {
    return readPrivateFile(path);
  } catch (error) {
    if (parseToken(path.trim()) === undefined) throw error;
    // biome-ignore lint/style/useErrorCause: the original error quotes the path, which is a secret here
    throw new PrivateFileError(
      "expected the path of a key file, but got a token: save it in a file with mode 600, and pass that path",
    );
  }
}

/** Rereads the token. Undefined if the file is unusable, or is a pipe, where a second read could block. */
export function readKeyFileAgain(path: string): Token | undefined {
  try {
    return isRegularFile(path) ? readKeyFile(path) : undefined;
  } catch {
    return undefined;
  }
}

/** The placeholder for redacted text. */
export const REDACTED = "(struck out)";

const KEY_BLOCK = /-----BEGIN [^-\n]+-----[\s\S]*?(?:-----END [^-\n]+-----|$)/g;
/** A principal's token: an id, a dot and 43 characters of base64url. */
const TOKEN = /(?<![\w-])[\w.-]{1,64}\.[\w-]{43}(?![\w-])/g;
/** An etcd API login token, and a password hash. */
const LOGIN = /kvd~[\w-]{1,86}~[\w-]{43}|\$2[aby]\$\d\d\$[\w./]{53}/g;
const USER_IN_URL = /(\w:\/\/)[^\s/@]+@/g;
const BEARER = /\b(bearer|basic)\s+\S+/gi;

/** Redacts secrets that have a recognizable form: PEM keys, tokens, and passwords in URLs. */
export function withoutSecrets(text: string): string {
  return text
    .replace(KEY_BLOCK, REDACTED)
    .replace(LOGIN, REDACTED)
    .replace(TOKEN, REDACTED)
    .replace(USER_IN_URL, `$1${REDACTED}@`)
    .replace(BEARER, `$1 ${REDACTED}`);
}

/** Matches a name that suggests a secret, up to its value. Repetitions are bounded to keep matching linear. */
const SECRET_NAME =
  /(?:pass(?:word|phrase|wd)?|token|secret|credential|private|authorization|cookie|seed|backup_remote|(?<![a-z])key(?![a-z]))[\w.-]{0,64}["']?\s{0,8}[:=]\s{0,8}/i;

/**
 * Also redacts settings and variables whose names suggest a secret: the rest of the line and any lines indented
 * below it. It errs on the side of redacting too much.
 */
export function withoutSecretSettings(text: string): string {
  const kept: string[] = [];
  let isWithin = false;
  let depth = 0;
  for (const line of withoutSecrets(text).split("\n")) {
    const indent = line.length - line.trimStart().length;
    if (isWithin && (line.trim() === "" || indent > depth)) continue;
    const found = SECRET_NAME.exec(line);
    isWithin = found !== null;
    depth = indent;
    kept.push(found === null ? line : `${line.slice(0, found.index + found[0].length)}${REDACTED}`);
  }
  return kept.join("\n");
}

/** A node logs why it refused a request, which may name the principal's key prefix. A prefix can contain any delimiter. */
export function withoutKeyPrefixes(text: string): string {
  return text.replaceAll(/(keys that start with ).*/g, `$1${REDACTED}`);
}

import { isGenerationName } from "../format/series.ts";
import { configAdvice, type Environment } from "./rclone-settings.ts";

interface LoggedError {
  readonly message: string;
  /** The file or directory that it concerns, or empty. */
  readonly object: string;
}

interface Diagnosis {
  readonly advice: string;
  /** The remote is up, and denies access. */
  readonly isRefusal?: boolean;
}

/** The first match counts. S3 servers answer 403 for many causes besides credentials. */
const DIAGNOSES: readonly (Diagnosis & { readonly pattern: RegExp })[] = [
  {
    pattern:
      /(?:quota|cap).?exceeded|exceed.*quota|no space left|storage ?full|insufficient.?(?:storage|space)/i,
    advice: "the destination is full: free some space, raise its quota, or shorten the retention",
  },
  { pattern: /SSH_FX_FAILURE/, advice: "check that the server's disk is writable, and not full" },
  {
    pattern: /InvalidObjectState|in GLACIER|BlobArchived|archive tier/i,
    advice: "the file is archived: move it back to a readable storage class",
    isRefusal: true,
  },
  { pattern: /TimeTooSkewed/, advice: "correct this machine's clock" },
  { pattern: /x509:/, advice: "check the server's certificate, or set RCLONE_CA_CERT to its CA" },
  { pattern: /knownhosts:/, advice: "compare the server's host keys with known_hosts_file" },
  { pattern: /NoSuchBucket|CreateBucket/, advice: "check the bucket's name, or create it" },
  {
    pattern: /\b40[13]\b|denied|forbidden|signature|accesskey|authenticat/i,
    advice: "check its credentials and their permissions",
    isRefusal: true,
  },
];

export function diagnose(cause: string, environment: Environment): Diagnosis {
  const advice = /config file/.test(cause)
    ? configAdvice(environment)
    : "check its settings, and that it is reachable";
  return DIAGNOSES.find(({ pattern }) => pattern.test(cause)) ?? { advice };
}

/** Omits failures to save the configuration, because rclone carries on after them. */
export function errorsIn(log: string): readonly LoggedError[] {
  return log
    .split("\n")
    .filter((line) => line.trim() !== "" && !/Failed to save config|"stats":\{/.test(line))
    .map((line) => {
      try {
        const { msg, object = "" } = JSON.parse(line);
        return { message: String(msg), object: String(object) };
      } catch {
        // rclone 1.60 logs fatal errors as text, even with --use-json-log.
        return { message: line.replace(/^[\d/]+ [\d:]+ /, ""), object: "" };
      }
    });
}

/** The generations that a listing was not allowed to enter. Empty if anything else went wrong. */
export function deniedGenerations(log: string): readonly string[] {
  const errors = errorsIn(log);
  if (!errors.every(({ message }) => /denied/i.test(message))) return [];
  return errors.map(({ object }) => object).filter(isGenerationName);
}

// The cluster stores only a key's verifier, so a lost token cannot be recovered. The token's files are therefore written
// before the request is sent, and removed only if it was definitely rejected.

import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import { outputFile } from "../../../system/files/output-file.ts";
import { formatToken, newToken, type Token, verifierOf } from "../../../system/io/principal-token.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { isLockLost, type LockCheck, withCommandLock } from "../command-lock.ts";
import { withAdmin } from "./admin-client.ts";
import { clientCertificate } from "./client-certificate.ts";
import { failIfSecretLost, refuseDiscardedSecret } from "./printed-secret.ts";
import { setAside } from "./replaced-file.ts";
import { createTokenFile, replaceTokenFile, type TokenFile, waitingFile } from "./token-file.ts";

/** The request that registers a new key's verifier. */
export type Registration = (client: Client, verifier: Uint8Array) => Promise<unknown>;

interface Issue {
  readonly id: string;
  /** A token left by an interrupted run. Its file is kept on failure, since it may be the only valid token. */
  readonly waiting?: Token | undefined;
  /** Output files that already contain a different secret. */
  readonly others?: readonly string[];
  /** The command, using the currently valid key. The CA is still looked up next to the original key. */
  readonly admitted?: Run;
  /** Whether a rerun resumes an interrupted run. If so, files are named `FILE.new` until the cluster has the key. */
  readonly isRepeatable: boolean;
  readonly verb: "created" | "rotated";
}

/**
 * Serializes the commands that change a principal. Overlapping runs share `FILE.new`, and one could delete or replace the only
 * copy of the other's token.
 */
export function withKeyLock<T>(
  run: Run,
  id: string,
  use: (checkLock: LockCheck, client: Client) => Promise<T>,
): Promise<T> {
  return withAdmin(run, (client) =>
    withCommandLock(run, client, `the key of ${id}`, (checkLock) => use(checkLock, client)),
  );
}

/** Creates a token, registers its verifier with the cluster, and reveals the token once that is confirmed. */
export async function issueKey(
  run: Run,
  { id, waiting, others = [], admitted = run, isRepeatable, verb }: Issue,
  tell: Registration,
): Promise<Result> {
  const made = waiting ?? newToken(id);
  const token = formatToken(made);
  const { out, cert } = filesOf(run);
  // A user with a certificate or a password can do without the token.
  const needsToken = cert === undefined && !run.args.has("password-file");
  // A variable, because the Helm chart also runs older images, which would reject an option.
  const isUnwanted = verb === "created" && run.terminal.environment["KVD_DISCARD_TOKEN"] === "true";
  if (out === undefined && needsToken && !isUnwanted)
    refuseDiscardedSecret(run, `the new key of ${id}`, "save it with --out FILE");
  const pem = cert && (await clientCertificate(run, cert, { id, keyTag: keyTagOf(verifierOf(made)) }));
  const write = isRepeatable ? replaceTokenFile : createTokenFile;
  // Unlike a token, a certificate can be reissued.
  if (isRepeatable && cert !== undefined) await waitingFile(cert).discard();
  const file = out === undefined ? undefined : waiting ? waitingFile(out) : await write(out, token);
  let certFile: TokenFile | undefined;
  try {
    if (cert && pem) certFile = await write(cert, pem.trimEnd());
    await withAdmin(admitted, (client) => tell(client, verifierOf(made)));
  } catch (error) {
    // The files may now belong to another run.
    if (isLockLost(error)) throw error;
    if (!(error instanceof KvdError && error.failure.outcome === "unknown")) {
      if (waiting === undefined) await file?.discard();
      await certFile?.discard();
      throw error;
    }
    throw doubtful(error, { id, verb, isRepeatable, file, certFile });
  }
  await setAside(run, others);
  // Finalize the token last, because its temporary file marks the run as incomplete.
  await certFile?.keep();
  await file?.keep();
  if (out === undefined) failIfSecretLost(run, `replace it with kvadm key rotate ${id}`);
  return tokenResult({ id, token, out, cert, verb });
}

interface UncertainIssue extends Pick<Issue, "id" | "verb" | "isRepeatable"> {
  readonly file: TokenFile | undefined;
  readonly certFile: TokenFile | undefined;
}

/** Explains an unknown outcome. The key may be registered, and its secret is lost unless it was saved. */
function doubtful(error: KvdError, { id, verb, isRepeatable, file, certFile }: UncertainIssue): ProgramError {
  const { code, message, outcome } = error.failure;
  const advice =
    file === undefined
      ? `see kvadm key ls, and rotate or revoke '${id}'`
      : `'${file.path}' holds the valid token if it was ${verb}; ${isRepeatable ? "repeat the command to finish" : "see kvadm key ls"}`;
  const kept =
    certFile === undefined
      ? ""
      : `; '${certFile.path}' holds the valid certificate if it was ${verb}, and otherwise must be removed`;
  return new ProgramError(`outcome unknown: ${message}; ${advice}${kept}`, {
    reason: "unknown",
    code,
    details: { outcome, id },
    cause: error,
  });
}

interface Handed {
  readonly id: string;
  readonly token: string;
  readonly out: string | undefined;
  readonly cert: string | undefined;
  readonly verb: string;
}

function tokenResult({ id, token, out, cert, verb }: Handed): Result {
  return {
    kind: "key",
    json: {
      id,
      ...(out === undefined ? { token } : { file: out }),
      ...(cert && { cert_file: cert }),
      changed: true,
    },
    text: [
      out === undefined ? `${token}\n` : `${id}  ${verb}  token in ${out}\n`,
      out === undefined
        ? { note: `kvadm: ${id} ${verb}; this token is shown only once and is not stored\n` }
        : "",
      cert === undefined ? "" : { note: `kvadm: its certificate and private key are in ${cert}\n` },
    ],
    value: out === undefined ? `${token}\n` : `${out}\n`,
  };
}

/** The files behind `--out` and `--cert`. */
export function filesOf({ args }: Run): Pick<Handed, "out" | "cert"> {
  const [out, cert] = [args.optionalPath("out"), args.optionalPath("cert")].map(
    (path) => path && outputFile(path).path,
  );
  if (cert !== undefined && cert === out) throw usageError("--out and --cert must be different files");
  return { out, cert };
}

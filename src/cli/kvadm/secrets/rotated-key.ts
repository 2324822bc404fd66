import { hasCode } from "../../../core/base/errors.ts";
import { ROTATION_GRACE_MS_MAX } from "../../../core/base/limits.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import type { PrincipalItem } from "../../../core/wire/reply-messages.ts";
import { readKeyFileAgain } from "../../../system/io/key-file.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import type { Run } from "../../shared/program/command.ts";
import { print } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
import type { LockCheck } from "../command-lock.ts";
import { findPrincipal, withAdmin } from "./admin-client.ts";
import { filesOf, issueKey, withKeyLock } from "./issued-key.ts";
import { otherPrincipalsAt } from "./replaced-file.ts";
import { waitingToken } from "./token-file.ts";

interface Rotation {
  readonly id: string;
  readonly graceMs: number;
  /** Output files that already contain a different secret. */
  readonly others: readonly string[];
}

/** Replaces a principal's secret, or finishes a rotation that was interrupted. */
export async function rotateKey(run: Run): Promise<Result> {
  const id = run.args.text("id");
  const text = run.args.optionalText("grace");
  const graceMs = text === undefined ? 0 : parseDuration(text, "--grace", { msMax: ROTATION_GRACE_MS_MAX });
  const { out, cert } = filesOf(run);
  const others = await otherPrincipalsAt(run, id, { out, cert });
  const { admitted } = await lookUp(run, id, keyFilesAt(out));
  return withKeyLock(admitted, id, (checkLock) => rotate(run, { id, graceMs, others }, checkLock));
}

async function rotate(run: Run, { id, graceMs, others }: Rotation, checkLock: LockCheck): Promise<Result> {
  const { out } = filesOf(run);
  const waiting = out === undefined ? undefined : waitingToken(out, id);
  const { admitted, present } = await lookUp(run, id, keyFilesAt(out));
  if (present?.passwordTag !== undefined && !run.args.flag("keep-password"))
    throw usageError(
      `${id} also has a password, which would stay valid: remove it with kvadm key update ${id} --remove-password, ` +
        "or change it there with --password-file and add --keep-password here",
    );
  if (waiting !== undefined)
    print(run, { note: `kvadm: resuming the interrupted rotation whose token is in ${out}.new\n` });
  return issueKey(
    run,
    { id, waiting, others, admitted, isRepeatable: true, verb: "rotated" },
    async (client, verifier) => {
      checkLock();
      // A second request would end the old secret's grace period.
      if (keyTagOf(verifier) !== present?.keyTag) await client.rotatePrincipal(id, { verifier, graceMs });
    },
  );
}

/** Finds a principal. If an earlier run rotated the user's own key, `admitted` uses the new key from `files`. */
async function lookUp(
  run: Run,
  id: string,
  files: readonly string[],
): Promise<{ readonly admitted: Run; readonly present: PrincipalItem | undefined }> {
  let refusal: unknown;
  for await (const admitted of withOwnKeys(run, id, files)) {
    try {
      return { admitted, present: await withAdmin(admitted, (client) => findPrincipal(client, id)) };
    } catch (error) {
      if (!hasCode(error, "forbidden")) throw error;
      refusal = error;
    }
  }
  throw refusal;
}

/** Yields `run`. If its key is that of `id`, it then yields a copy for each of `files` that has another key of `id`. */
async function* withOwnKeys(run: Run, id: string, files: readonly string[]): AsyncIterable<Run> {
  yield run;
  const isOwn = (path = ""): boolean => readKeyFileAgain(path)?.id === id;
  if (!isOwn((await accessOf(run)).keyFile?.[1])) return;
  for (const file of files) if (isOwn(file)) yield { ...run, args: run.args.with("key-file", file) };
}

function keyFilesAt(out: string | undefined): readonly string[] {
  return out === undefined ? [] : [`${out}.new`, out];
}

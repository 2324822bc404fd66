// In an unencrypted cluster anybody can create a user, and users outlast its encryption. So `kvadm cluster secure` *seals* them at
// every node before the operator confirms them. Until a node has its keys, it lets nobody gain access but that run's admin. The seal is
// a file, because any client could undo what the log records.

import { equalBytes } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { sealedAdmin } from "../../../core/kv/access/sealed-admin.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { UserSealFile } from "../base/node-deps.ts";

/** Seals the users for this admin, or returns why it cannot. */
export function sealFor(admin: Uint8Array, file: UserSealFile): Failure | undefined {
  const known = file.read();
  if (known === undefined) {
    const problem = file.write(admin);
    return problem === undefined ? undefined : failure("bad_request", "not_applied", problem);
  }
  if (equalBytes(known, admin)) return undefined;
  return failure(
    "principal_exists",
    "not_applied",
    "another run of kvadm cluster secure has sealed this node",
  );
}

/** Why a sealed node refuses an operation. A revocation only takes access away. */
export function sealRefusal(operation: Operation, file: UserSealFile, crypto: Crypto): Failure | undefined {
  const { kind } = operation;
  const grants = kind === "principal-create" || kind === "principal-rotate" || kind === "change-access";
  const admin = grants ? file.read() : undefined;
  if (admin === undefined) return undefined;
  if (kind === "principal-create" && equalBytes(admin, sealedAdmin(operation, crypto))) return undefined;
  return sealed("users cannot be created or changed", file);
}

/** A new member would have no seal. */
export function additionRefusal(file: UserSealFile): Failure | undefined {
  return file.read() && sealed("members cannot be added", file);
}

function sealed(what: string, file: UserSealFile): Failure {
  return failure(
    "forbidden",
    "not_applied",
    `${what} between kvadm cluster secure and the restart with keys; ` +
      `restart the nodes first, or to stay unencrypted, delete ${file.path} on every node`,
  );
}

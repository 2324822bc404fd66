import { advanceRevision } from "./advance-revision.ts";
import { auditNote, limitAudit } from "./audit.ts";
import { changeAccess } from "./change-access.ts";
import { clearRange } from "./clear-range.ts";
import { compact } from "./compact.ts";
import { configure } from "./configure.ts";
import { deleteKey } from "./delete.ts";
import { deleteRange } from "./delete-range.ts";
import { finishUpgrade } from "./finish-upgrade.ts";
import { leaseGrant, leaseKeepAlive, leaseRevoke } from "./lease.ts";
import { modify } from "./modify.ts";
import { noteBackup, retireBackup } from "./note-backup.ts";
import { principalCreate, principalRevoke, principalRotate } from "./principal.ts";
import { put } from "./put.ts";
import { putAll } from "./put-all.ts";
import { raiseFloor } from "./raise-floor.ts";
import { resetTime } from "./reset-time.ts";
import { setLeaderPolicy } from "./set-leader-policy.ts";
import { changeMap, deleteShards, moveStep, repairMap } from "./shards.ts";
import { touch } from "./touch.ts";
import { txn } from "./txn/txn.ts";

/** All log operations. Register new operations here. */
export const OPERATIONS = [
  put,
  deleteKey,
  deleteRange,
  clearRange,
  putAll,
  modify,
  txn,
  touch,
  leaseGrant,
  leaseKeepAlive,
  leaseRevoke,
  principalCreate,
  principalRotate,
  principalRevoke,
  changeAccess,
  compact,
  configure,
  changeMap,
  moveStep,
  deleteShards,
  repairMap,
  advanceRevision,
  raiseFloor,
  auditNote,
  limitAudit,
  noteBackup,
  retireBackup,
  resetTime,
  finishUpgrade,
  setLeaderPolicy,
] as const;

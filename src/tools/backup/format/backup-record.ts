import { createHash } from "node:crypto";
import { z } from "zod";
import { ProgramError } from "../../../core/base/program-error.ts";

/** Format 2 added the side log. */
export const BACKUP_FORMAT = 2;

const whole = z.int().min(0);
/** Where a watch on all keys resumes: a revision, or a cursor once the cluster is sharded. */
const position = z.union([whole, z.string()]);

/** docs/internals/FORMATS.md explains the fields. */
const RECORD = z.object({
  folder: z.string(),
  index: whole,
  cluster_id: z.string(),
  from: position,
  to: position,
  cut: position.optional(),
  side: z.object({ from: z.string(), to: z.string() }).optional(),
  group_logs: z.object({ next: whole, at: z.record(z.string(), z.string()) }).optional(),
  until_ms: whole,
  cluster_time_ms: whole,
  mistimed: z.boolean().optional(),
  clock_ahead: z.boolean().optional(),
  uncertain: z.object({ from_ms: whole, until_ms: whole }).optional(),
  revision: whole,
  keys: whole.optional(),
  principals: z.array(z.string()),
  leader_lease_ms: whole,
  backups: z.array(z.string()).optional(),
  recipients: z.array(z.string()),
  bytes: whole,
  sha256: z.string(),
  folder_changes: whole,
  folder_bytes: whole,
  keep: z.object({ ms: whole, days: whole, weeks: whole }).optional(),
  shared_disk: z
    .object({ backup: whole, reserve_bytes: whole, state_bytes: whole, log_bytes: whole })
    .optional(),
  after_gap: z.boolean().optional(),
  job: z.string().optional(),
  reason: z.string().optional(),
  earlier: z.record(z.string(), whole).optional(),
});

const SEALED = z.object({ format: z.int(), check: z.string(), record: z.unknown() });

/** Describes one file of a backup. Index 0 of a generation is a full backup, and the others have changes. */
export type BackupRecord = Readonly<z.infer<typeof RECORD> & { format: number }>;
export type Position = BackupRecord["to"];
export type GroupLogs = NonNullable<BackupRecord["group_logs"]>;

export function encodeRecord({ format, ...record }: BackupRecord): Uint8Array {
  return Buffer.from(`${JSON.stringify({ format, check: checkOf(format, record), record })}\n`);
}

/** Undefined if the text is not what was written. Throws for the record of a later version. */
export function decodeRecord(text: string, path: string): BackupRecord | undefined {
  const sealed = SEALED.safeParse(jsonOf(text)).data;
  if (sealed === undefined || sealed.check !== checkOf(sealed.format, sealed.record)) return undefined;
  const record = RECORD.safeParse(sealed.record).data;
  if (sealed.format <= BACKUP_FORMAT) return record && { ...record, format: sealed.format };
  const message = `'${path}' has format ${sealed.format}, but this kvd supports only up to ${BACKUP_FORMAT}: use the version that wrote it`;
  throw new ProgramError(message, { reason: "unsafe", code: "other_format" });
}

/** Whether no change is missing between two records. */
export function continues(before: BackupRecord, next: BackupRecord): boolean {
  if (next.after_gap === true || before.to !== next.from) return false;
  return before.side === undefined || before.side.to === next.side?.from;
}

/** The side log entry at which a record ends. Format 1 has none, so the record stands in, with an id that compares to no other. */
export function markOf(record: Pick<BackupRecord, "side" | "revision" | "until_ms" | "cluster_time_ms">) {
  const parts = record.side?.to.split(":").map(Number) ?? [];
  const [
    id = Number.NaN,
    revision = record.revision,
    wallMs = record.until_ms,
    timeMs = record.cluster_time_ms,
  ] = parts;
  return { id, revision, wallMs, timeMs };
}

/** A fingerprint of a principal's current key and permissions that does not reveal its name. */
export function principalTag(id: string, role: string, prefix: Uint8Array, keyTag: string): string {
  const hash = createHash("sha256").update(`${id}\0${role}\0${keyTag}\0`).update(prefix);
  return hash.digest("hex").slice(0, 16);
}

function checkOf(format: number, record: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify([format, record]))
    .digest("hex");
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import protobuf from "protobufjs";
import { type GroupId, ROOT_GROUP, slot } from "../../src/core/base/ids.ts";
import { ROLES } from "../../src/core/kv/access/principal.ts";
import { AUDIT_KINDS } from "../../src/core/kv/audit/entry.ts";
import type { ChangeRecord } from "../../src/core/kv/history/change-record.ts";
import { encodeEvents } from "../../src/core/kv/history/event-layout.ts";
import { OPERATIONS } from "../../src/core/kv/operations/all.ts";
import { FRESH_META, type MachineMeta } from "../../src/core/kv/state.ts";
import { decodeBatch } from "../../src/core/wire/commands/command-codec.ts";
import { StateRows } from "../../src/lab/oracles/state-rows.ts";
import { LoneReplica } from "../../src/lab/shards/lone-replica.ts";
import { RECORD_TYPE } from "../../src/node/storage/format/record.ts";
import { LOG_TABLES, SNAPSHOT_TABLES, STATE_TABLES } from "../../src/node/storage/format/schema.ts";
import { encodeStateMark } from "../../src/node/storage/format/state-mark.ts";
import { stateOperation } from "../../src/node/storage/format/state-operation.ts";
import { BACKUP_FORMAT } from "../../src/tools/backup/format/backup-record.ts";
import { crypto, IDENTITY } from "../framework/storage/storage-fixture.ts";

/** What a release could store, as `record-stored-forms.ts` has written it down. */
export interface StoredForms {
  readonly names: readonly string[];
  /** A log, in base64. */
  readonly batches: readonly string[];
  readonly digests: readonly string[];
}

/** The messages of kvd.proto that a log entry can contain. */
const LOGGED = ["Batch", "Command", "Compare", "TxnStep", "Member", "Membership", "MembershipEntry"];

/** A line for each kind of command, field, row and table that this build can store. */
export function* storedNames(): Iterable<string> {
  for (const { type, fields, options, result } of OPERATIONS) {
    yield `operation ${type}`;
    for (const field of Object.values({ ...fields, ...options }))
      yield `operation ${type} field ${field.number} ${field.type}`;
    for (const field of Object.values(result)) yield `operation ${type} result ${field.number} ${field.type}`;
  }
  const { root } = protobuf.parse(readFileSync("src/core/wire/kvd.proto", "utf8"));
  for (const name of LOGGED)
    for (const { id, type } of root.lookupType(name).fieldsArray) yield `message ${name} field ${id} ${type}`;
  for (const type of Object.values(RECORD_TYPE)) yield `record ${type}`;
  for (const table of LOG_TABLES) yield `log table ${table}`;
  for (const table of STATE_TABLES) yield `state table ${table}`;
  for (const table of SNAPSHOT_TABLES) yield `snapshot table ${table}`;
  for (const kind of AUDIT_KINDS) yield `audit kind ${kind}`;
  for (const role of ROLES) yield `role ${role}`;
  yield `backup format ${BACKUP_FORMAT}`;
}

/** Executes a log. Each slot gives its operations, and a hash of the very bytes of its rows and its mark. */
export function storedDigests(
  batches: readonly string[],
  { group = ROOT_GROUP, meta = FRESH_META }: { group?: GroupId; meta?: MachineMeta } = {},
): readonly string[] {
  const replica = new LoneReplica(group, crypto, Object.assign(new StateRows(), { meta }));
  return batches.map((text) => {
    const batch = decodeBatch(new Uint8Array(Buffer.from(text, "base64")));
    if (typeof batch === "string") return batch;
    const { effects } = replica.apply(batch);
    const rows = new Map<string, string>();
    const changes: ChangeRecord[] = [];
    for (const row of effects.rows) {
      if (row.table === "events") changes.push(...row.events);
      else {
        const { table, key, value } = stateOperation(crypto, ROOT_GROUP, row);
        rows.set(`${table} ${Buffer.from(key).toString("hex")}`, Buffer.from(value ?? []).toString("hex"));
      }
    }
    // 0.5.0 reads this one field of a delete too, and ignores it.
    for (const [at, { effectiveRevision: _, ...change }] of changes.entries())
      rows.set(`change ${at}`, Buffer.from(encodeEvents([change])).toString("hex"));
    const mark = encodeStateMark({
      watermark: slot(effects.slot + 1),
      digest: 0,
      stateHash: 0,
      membership: IDENTITY.genesis,
      machine: effects.meta,
      counts: { eventRows: 0, tombstones: 0 },
    });
    const hash = createHash("sha256")
      .update(mark)
      .update([...rows].sort().join());
    const kinds = batch.commands.map(({ operation }) => operation.kind);
    return `slot ${effects.slot} [${kinds}] ${hash.digest("hex").slice(0, 12)}`;
  });
}

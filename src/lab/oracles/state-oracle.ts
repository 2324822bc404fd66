import { unreachable } from "../../core/base/assert.ts";
import { RESULT_BYTES_MAX } from "../../core/base/limits.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { ExecutedRecord } from "../../core/kv/slot-effects.ts";
import type { ComparisonCache } from "./comparison-cache.ts";
import { equalData } from "./equal-data.ts";
import { type Execution, equalRecords, type Model } from "./reference/model.ts";
import type { ReferenceOutcome } from "./reference/reference-refusal.ts";
import type { StateRows } from "./state-rows.ts";
import { valueBytesOf } from "./value-bytes.ts";
import { demand } from "./violation.ts";

/** The fixed size of a result, excluding its values. */
const RESULT_FIXED_BYTES = 64;

/**
 * Compares a member's state on disk with the model at the same watermark: keys, leases, expiries and the exactly-once
 * table. That table must hold no wrong result, and every result that a client may still ask for (I18, I24, I25).
 */
export function checkState(name: string, state: StateRows, model: Model, verified: ComparisonCache): void {
  const { watermark } = state;
  // Author ids are verified indirectly, through the names in replies.
  const { authors: _, ...meta } = state.meta;
  const expected = model.metaAt(watermark);
  demand(
    equalData(meta, expected),
    "I18 a state matches its slots",
    () => `${name} at ${watermark}: ${JSON.stringify(meta)} instead of ${JSON.stringify(expected)}`,
  );
  checkKeys(name, state, model);
  checkEnds(name, state, model);
  checkTable(name, state, model, verified);
}

function checkKeys(name: string, { keys, watermark }: StateRows, model: Model): void {
  let expected = 0;
  for (const key of model.keys()) if (model.recordAt(key, watermark) !== undefined) expected++;
  demand(
    keys.length === expected,
    "I18 a state matches its slots",
    () => `${name} at ${watermark} has ${keys.length} keys instead of ${expected}`,
  );
  for (const [key, record] of keys) {
    const right = model.recordAt(keyText(key), watermark);
    demand(
      equalRecords(record, right),
      "I18 a state matches its slots",
      () =>
        `${name} at ${watermark} has key ${keyText(key)} at revision ${record.modRevision}, version ` +
        `${record.version}, instead of ${right?.modRevision ?? "none"}, ${right?.version ?? "none"}`,
    );
  }
}

/** Checks that leases, expiries and principals match the model. */
function checkEnds(name: string, { leases, expiries, principals, watermark }: StateRows, model: Model): void {
  demand(
    equalMaps(leases, model.leasesAt(watermark)) &&
      equalMaps(expiries, model.endsAt(watermark)) &&
      equalMaps(principals, model.principalsAt(watermark)),
    "I18 a state matches its slots",
    () =>
      `${name} at ${watermark} has ${[leases, expiries, principals].map(textOf)} instead of ` +
      `${[model.leasesAt(watermark), model.endsAt(watermark), model.principalsAt(watermark)].map(textOf)}`,
  );
}

function equalMaps<Key>(left: ReadonlyMap<Key, unknown>, right: ReadonlyMap<Key, unknown>): boolean {
  return left.size === right.size && [...left].every(([key, content]) => equalData(content, right.get(key)));
}

function textOf(map: ReadonlyMap<unknown, unknown>): string {
  return JSON.stringify([...map].sort());
}

function checkTable(
  name: string,
  { executed, watermark }: StateRows,
  model: Model,
  verified: ComparisonCache,
): void {
  const { timeMs } = model.metaAt(watermark);
  for (const [slot, records] of executed) {
    const right = slot < watermark ? (model.executions.get(slot) ?? []) : [];
    demand(
      records.length === right.length &&
        records.every((record, at) => isRecordOf(record, right[at], verified)),
      "I24 the exactly-once table says what was executed",
      () =>
        `${name} at ${watermark}: the row of slot ${slot} differs from the model (${records.length} records; expected ${right.length})`,
    );
  }
  for (const [slot, row] of model.executions) {
    if (slot >= watermark) break;
    if (executed.has(slot)) continue;
    const missed = row.find((execution) => isWanted(execution, { model, watermark, timeMs }));
    demand(
      missed === undefined,
      "I24 the exactly-once table forgets nothing too early",
      () =>
        `${name} at ${watermark} has dropped slot ${slot}, ` +
        `with request ${missed?.command.identity.sequence} of ${(missed?.command.identity.client ?? new Uint8Array(0)).toHex().slice(0, 8)}`,
    );
  }
  demand(
    verified.isKeptAt(watermark, executed.keys()),
    "I3 equal states on disk",
    () => `the exactly-once table of ${name} at ${watermark} differs from another member's`,
  );
}

function isRecordOf(
  record: ExecutedRecord,
  execution: Execution | undefined,
  verified: ComparisonCache,
): boolean {
  if (execution === undefined) return false;
  const { identity } = execution.command;
  return (
    keyText(record.client) === execution.client &&
    record.sequence === identity.sequence &&
    record.acknowledged === execution.acknowledged &&
    record.keepUntilMs === execution.keepUntilMs &&
    record.clientKeepUntilMs === execution.clientKeepUntilMs &&
    isOutcomeOf(record.outcome, execution) &&
    verified.isHashOf(execution, record.payloadHash)
  );
}

function isOutcomeOf(stored: ExecutedRecord["outcome"], { outcome, revision }: Execution): boolean {
  switch (stored.kind) {
    case "result":
      return outcome.kind === "result" && !isTooLarge(outcome) && equalData(stored.result, outcome.result);
    case "too-large":
      return outcome.kind === "result" && isTooLarge(outcome) && stored.revision === revision;
    case "failure": {
      const { code, conflict } = stored.failure;
      return equalData(outcome, { kind: "failure", code, conflict });
    }
    default:
      return unreachable(stored);
  }
}

/** Whether the result is too large to be stored for retries. */
function isTooLarge({ result }: Extract<ReferenceOutcome, { kind: "result" }>): boolean {
  const bytes = valueBytesOf(result);
  return bytes > 0 && bytes + RESULT_FIXED_BYTES > RESULT_BYTES_MAX;
}

/** Whether the execution record must be retained, either to answer a retry or to track the client's acknowledgments. */
function isWanted(
  execution: Execution,
  at: { readonly model: Model; readonly watermark: number; readonly timeMs: number },
): boolean {
  const last = at.model.lastOfClient(execution, at.watermark);
  if (last === undefined || at.timeMs > last.clientKeepUntilMs) return false;
  const { sequence } = execution.command.identity;
  return last === execution || (sequence > last.acknowledged && at.timeMs <= execution.keepUntilMs);
}

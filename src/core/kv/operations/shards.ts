import { copyBytes } from "../../base/bytes.ts";
import type { Failure } from "../../base/errors.ts";
import { failure } from "../../base/errors.ts";
import { SLOT_KEYS_MAX } from "../../base/limits.ts";
import { decodeShape, encodeShape } from "../../base/shape.ts";
import { count, field } from "../arguments/fields.ts";
import { badRequest, invalidRangeReason } from "../arguments/invalid-reasons.ts";
import { type Act, deletionActs } from "../audit/entry.ts";
import type { Draft } from "../draft.ts";
import { keyText, shownKey } from "../key-text.ts";
import { changedMap, MAP_CHANGES, MAP_REPAIRS, type MapChange } from "../shards/map-change.ts";
import { MOVE_STEP, MoveSteps } from "../shards/move-step.ts";
import { MOVE_PART } from "../shards/owned-shards.ts";
import { PAGE_ROWS_MAX } from "../shards/page.ts";
import { entryFor, SCOPE } from "../shards/shard.ts";
import { keysInScope, WALK_BYTES_MAX } from "../shards/walk.ts";
import type { OutcomeOf } from "./operation.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

const MAP_FIELDS = { epoch: count(1, "epoch"), changes: field("bytes", 2, "changes") };

/** Updates the root group's shard map if its epoch still matches the plan. */
export const changeMap = operation({
  kind: "change-map",
  type: 60,
  admission: "exempt",
  fields: MAP_FIELDS,
  result: {},
  access: () => "admin",
  acts: ({ changes }) => mapActs(changes),
  valueCost: READS_NO_VALUE,
  apply: (change, draft) =>
    applyChanges(change, MAP_CHANGES, draft) ?? {
      kind: "result",
      result: { kind: "change-map", revision: draft.revision },
    },
});

/** Like `changeMap`, but also allows repairs. */
export const repairMap = operation({
  kind: "repair-map",
  type: 63,
  admission: "exempt",
  fields: MAP_FIELDS,
  result: {},
  access: () => "admin",
  acts: ({ changes }) => mapActs(changes),
  valueCost: READS_NO_VALUE,
  apply: (change, draft) =>
    applyChanges(change, MAP_REPAIRS, draft) ?? {
      kind: "result",
      result: { kind: "repair-map", revision: draft.revision },
    },
});

/** A plan may have hundreds of changes, so its audit entry lists only the first few. */
const NAMED_CHANGES_MAX = 8;

function mapActs(bytes: Uint8Array): Act[] {
  const changes = decodeShape(MAP_REPAIRS, bytes);
  const texts = typeof changes === "string" ? [] : [...new Set(changes.map(changeText))];
  const rest = texts.length > NAMED_CHANGES_MAX ? `; and ${texts.length - NAMED_CHANGES_MAX} more` : "";
  return [{ what: "shard", detail: `${texts.slice(0, NAMED_CHANGES_MAX).join("; ")}${rest}` }];
}

function changeText(change: MapChange): string {
  switch (change.kind) {
    case "assign": {
      const groups = [...new Set(change.targets)].sort((left, right) => left - right);
      const noun = groups.length > 1 ? "groups" : "group";
      return `assigned ${shownKey(change.prefix)} to ${noun} ${groups.join(", ")}`;
    }
    case "add-group":
      return `added a group on the members ${change.members.join(", ")}`;
    case "retire-group":
      return `retired group ${change.id}`;
    case "lose-group":
      return `declared group ${change.id} lost`;
    case "set-size":
      return `noted that group ${change.id} should have ${change.size} members`;
    case "hold-placement":
      return `${change.members.length === 0 ? "resumed" : "suspended"} automatic placement`;
    case "cancel-moves":
      return "cancelled the moves";
    default:
      return change.kind;
  }
}

/** Returns an error if the changes are rejected. */
function applyChanges(
  { epoch, changes: bytes }: { readonly epoch: number; readonly changes: Uint8Array },
  shape: typeof MAP_CHANGES,
  { ownedShards, expiries }: Draft,
): OutcomeOf<never> | undefined {
  const before = ownedShards.map;
  if (epoch !== before.epoch) {
    const message = `the map of shards has changed meanwhile (epoch ${before.epoch}, not ${epoch}); plan again`;
    return refused(failure("condition_failed", "not_applied", message));
  }
  const changes = decodeShape(shape, copyBytes(bytes));
  const map = typeof changes === "string" ? changes : changedMap(before, changes);
  if (typeof map === "string") return refused(badRequest(map));
  if (ownedShards.isMoving && map.move?.epoch !== before.move?.epoch)
    return refused(badRequest("the move cannot end before home has done its part; wait for it"));
  for (const { prefix } of map.prefixes) {
    if (entryFor(before.prefixes, prefix) !== undefined || !expiries.hasLeasedKey(keyText(prefix))) continue;
    return refused(
      badRequest(
        `keys under ${shownKey(prefix)} belong to leases or locks, which stay in home: put them again with --ttl, or shard another prefix`,
      ),
    );
  }
  ownedShards.setMap(map);
  return undefined;
}

/** One step of a shard move. Returns the group's stage in its latest move, whether or not the step applied. */
export const moveStep = operation({
  kind: "move-step",
  type: 61,
  admission: "exempt",
  fields: { step: field("bytes", 1, "step") },
  result: { part: field("bytesIfAny", 60, "part") },
  access: () => "admin",
  changedKeysMax: () => PAGE_ROWS_MAX,
  // The last pages are accepted even when the disk is nearly full, because requests wait for them.
  needsSpace({ step: bytes }) {
    const step = decodeShape(MOVE_STEP, bytes);
    return typeof step !== "string" && step.kind === "copy" && step.page.next.nextKey !== undefined;
  },
  valueCost: () => WALK_BYTES_MAX,
  apply({ step: bytes }, draft) {
    const step = decodeShape(MOVE_STEP, bytes);
    if (typeof step === "string") return refused(badRequest(`the step of a move is malformed: ${step}`));
    const { ownedShards } = draft;
    const next = new MoveSteps(draft).take(step);
    if (next !== undefined) ownedShards.setPart(next);
    const part = ownedShards.part && encodeShape(MOVE_PART, ownedShards.part);
    return { kind: "result", result: { kind: "move-step", revision: draft.revision, part } };
  },
});

/** Deletes up to `limit` keys of the given shards from the start of an interval. `nextKey` is the resume point. */
export const deleteShards = operation({
  kind: "delete-shards",
  type: 62,
  admission: "queued",
  fields: {
    start: field("bytes", 1, "start"),
    end: field("bytesIfAny", 2, "end"),
    limit: field("positive", 4, "limit"),
    scope: field("bytes", 5, "shards"),
  },
  result: { count: count(12, "count"), nextKey: field("bytesIfAny", 62, "next key") },
  invalidReason: (operation) => invalidRangeReason(operation),
  access: ({ start, end }) => [{ access: "write", start, end }],
  changedKeysMax: ({ limit }) => Math.min(limit, SLOT_KEYS_MAX),
  // The steps of other groups may follow.
  acts: (operation, { count }) => deletionActs(operation, { count, revision: 0, isOpen: true }),
  valueCost: () => WALK_BYTES_MAX,
  apply(operation, draft) {
    const scope = decodeShape(SCOPE, operation.scope);
    if (typeof scope === "string") return refused(badRequest(`the shards are malformed: ${scope}`));
    const { keys, nextKey } = keysInScope(draft.range(operation), scope, operation.limit);
    for (const key of keys) draft.delete(key);
    return {
      kind: "result",
      result: { kind: "delete-shards", revision: draft.revision, count: keys.length, nextKey },
    };
  },
});

function refused(reason: Failure): OutcomeOf<never> {
  return { kind: "failure", failure: reason };
}

import { equalBytes } from "../../core/base/bytes.ts";
import type { Failure } from "../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP, type Slot, slot as slotAt } from "../../core/base/ids.ts";
import { SLOT_KEYS_MAX } from "../../core/base/limits.ts";
import type { Crypto } from "../../core/base/seams.ts";
import type { RequestId } from "../../core/calls/request-id.ts";
import { covers } from "../../core/kv/clearings.ts";
import type { Batch, Command, RequestIdentity, Result } from "../../core/kv/command.ts";
import { changedKeysMax, keysOfOperation } from "../../core/kv/command.ts";
import { type Binding, decodeBindings } from "../../core/kv/exactly-once/bindings.ts";
import { ExactlyOnce } from "../../core/kv/exactly-once/exactly-once.ts";
import type { Author } from "../../core/kv/history/authors.ts";
import type { ChangeRecord } from "../../core/kv/history/change-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { CommandOutcome } from "../../core/kv/outcome.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { MovePart } from "../../core/kv/shards/owned-shards.ts";
import { isInScope, type Scope } from "../../core/kv/shards/shard.ts";
import { writeRefusal } from "../../core/kv/shards/write-refusal.ts";
import type { ChosenEntry } from "../../core/paxos/effects.ts";
import { equalValues, type Value } from "../../core/paxos/value.ts";
import { decodeBatch } from "../../core/wire/commands/command-codec.ts";
import { Changes, type Execution } from "../oracles/changes.ts";
import { equalData } from "../oracles/equal-data.ts";
import { demand } from "../oracles/violation.ts";
import { GroupLog } from "./group-log.ts";
import { LoneReplica } from "./lone-replica.ts";
import { checkNextMap, checkOwners } from "./map-rules.ts";
import { familyOf, type GroupTime, Reference } from "./reference.ts";

export interface LedgerOptions {
  /** The principal of all clients, if links are encrypted. */
  readonly author?: Author | undefined;
  readonly crypto: Crypto;
  /** Counts an event for the report. */
  readonly count: (name: string) => void;
  /** Called when a group completes a shard move step. */
  readonly onPart: (group: GroupId, part: MovePart) => void;
}

/**
 * Follows the logs of all groups, in the order in which their slots are first known to be chosen. It applies each slot
 * to a replica of its own, to learn which commands are executed. The reference store must then give the same answers.
 */
export class Ledger {
  readonly reference: Reference;
  readonly #changes: Changes;
  /** The first execution of each request, in the ledger's order. */
  readonly #executions = new Map<Slot, readonly Execution[]>();
  readonly #logs = new Map<GroupId, GroupLog>();
  /** The requests whose results were lost with their group, and which a retry may execute again. */
  readonly #forgotten = new Map<string, CommandOutcome>();
  readonly #options: LedgerOptions;
  readonly #replicas = new Map<GroupId, LoneReplica>();
  /** Keyed by group and slot. */
  readonly #values = new Map<string, Value>();
  /** Keyed by request id. */
  readonly #executed = new Map<
    string,
    Pick<Command, "identity" | "operation"> & {
      readonly outcome: CommandOutcome;
      readonly binding: Binding | undefined;
    }
  >();
  /** The groups that were declared lost. Their own logs still list them as serving their shards. */
  readonly #lost = new Set<GroupId>();
  #epoch = 0;

  constructor(options: LedgerOptions) {
    this.#options = options;
    this.reference = new Reference(options.author);
    const executions = this.#executions;
    const root = this.logOf(ROOT_GROUP);
    this.#changes = new Changes({
      executions,
      metaAt: (watermark) => root.metaAt(watermark),
      get watermark() {
        return executions.size + 1;
      },
    });
  }

  get map(): ShardMap {
    return this.replicaOf(ROOT_GROUP).machine.ownedShards.map;
  }

  /** The chosen slots of all groups. */
  get slots(): number {
    return this.#values.size;
  }

  replicaOf(group: GroupId): LoneReplica {
    return this.#replicas.getOrInsertComputed(group, () => new LoneReplica(group, this.#options.crypto));
  }

  logOf(group: GroupId): GroupLog {
    return this.#logs.getOrInsertComputed(group, () => new GroupLog());
  }

  onChosen(group: GroupId, { slot, value }: ChosenEntry): void {
    const place = `slot ${slot} of group ${group}`;
    const known = this.#values.get(place);
    if (known !== undefined) return demand(equalValues(known, value), "I1 one value per slot", () => place);
    this.#values.set(place, value);
    const replica = this.replicaOf(group);
    const batch = value.kind === "batch" ? decodeBatch(value.bytes) : undefined;
    demand(
      slot === replica.rows.watermark && typeof batch !== "string",
      "I14 slots are chosen in order, and decode",
      () => place,
    );
    const { ownedShards } = replica.machine;
    const { map, held, part } = ownedShards;
    if (batch === undefined) this.logOf(group).add(replica.apply(undefined).effects);
    else this.#apply(replica, batch);
    if (ownedShards.map !== map) checkNextMap(map, ownedShards.map, this.#epoch);
    for (const { id, isLost } of ownedShards.map.groups) if (isLost) this.#lost.add(id);
    if (ownedShards.held !== held)
      checkOwners(
        this.map,
        Array.from(this.#replicas.values(), ({ machine }) => machine.ownedShards).filter(
          (one) => !this.#lost.has(one.group),
        ),
      );
    if (ownedShards.part !== undefined && ownedShards.part !== part) this.#onPart(replica, ownedShards.part);
  }

  #onPart(replica: LoneReplica, part: MovePart): void {
    this.#options.onPart(replica.machine.ownedShards.group, part);
    if (part.kind !== "adopted") return;
    this.reference.onMoved(part.move);
    if (this.#lost.has(part.move.from)) this.#acceptLoss(part.move, replica);
    else this.#checkTarget(replica);
  }

  #acceptLoss(scope: Scope, replica: LoneReplica): void {
    this.reference.acceptLoss(scope, replica);
    for (const [id, { operation, outcome }] of this.#executed) {
      const isRange =
        operation.kind === "delete-shards" ||
        (operation.kind === "clear-range" && operation.scope !== undefined);
      if (!isRange && !keysOfOperation(operation).some(({ start }) => isInScope(start, scope))) continue;
      this.#forgotten.set(id, outcome);
      this.#executed.delete(id);
    }
  }

  onSent(command: Command): void {
    this.#changes.onSent(command, "");
  }

  /** Called when a write failure is reported to its caller. */
  onCallFailed(id: RequestId, failure: Failure): void {
    if (!this.#forgotten.has(idOf(id))) this.#changes.onCallFailed(id, "", failure);
  }

  /** Checks that no request was executed after its caller was told that it was not. */
  finish(): void {
    this.#changes.finish();
  }

  /** Checks a result that a client has received. */
  checkAnswer(identity: RequestIdentity, result: Result): void {
    const outcomes = [this.#executed.get(idOf(identity))?.outcome, this.#forgotten.get(idOf(identity))];
    demand(
      outcomes.some((outcome) => outcome?.kind === "result" && equalData(outcome.result, result)),
      "an answer matches its execution",
      () => `request ${idOf(identity)}, a ${result.kind}`,
    );
  }

  /** Checks that a target group has the keys, and that its stored results would deduplicate any retry. */
  #checkTarget(replica: LoneReplica): void {
    const { ownedShards, timeMs } = replica.machine;
    this.reference.checkReplica(`group ${ownedShards.group}`, replica);
    const table = new ExactlyOnce(
      Array.from(replica.rows.executed, ([slot, records]) => ({ slot, records })),
    );
    for (const [id, { identity, operation, binding }] of this.#executed) {
      if (
        table.examine(identity, () => 0, timeMs, binding).kind === "answered" ||
        keysOfOperation(operation).length === 0
      )
        continue;
      demand(
        writeRefusal(ownedShards, operation) !== undefined,
        "I20 a request is executed once",
        () => `group ${ownedShards.group} would execute request ${id} again`,
      );
    }
  }

  #apply(replica: LoneReplica, batch: Batch): void {
    const { machine } = replica;
    let { revision } = machine;
    const { clearings } = machine;
    const mayEnd = this.reference
      .dueKeys(Math.max(machine.timeMs, batch.stampMs))
      .filter((key) => machine.ownedShards.serves(textBytes(key)));
    const { effects, outcomes } = replica.apply(batch);
    this.logOf(machine.ownedShards.group).add(effects);
    const { timeMs } = machine;
    const ttlStartMs = batch.lagMs === undefined ? timeMs : Math.max(timeMs, batch.stampMs + batch.lagMs);
    const room = batch.commands.reduce(
      (keys, { operation }) => keys - changedKeysMax(operation),
      SLOT_KEYS_MAX,
    );
    const due = this.reference.dueKeys(timeMs).filter((key) => mayEnd.includes(key));
    const ended = due.slice(0, Math.max(0, room));
    const events = effects.rows.flatMap((row) => (row.table === "events" ? row.events : []));
    // Incoming shards may advance the time within a slot.
    const nextWallMs = (): number | undefined => events.find((event) => event.revision > revision)?.wallMs;
    if (ended.length > 0) {
      this.reference.remove(ended, { wallMs: nextWallMs(), revision: revision++, timeMs, isExpiry: true });
      this.#options.count("operation:ended");
    }
    /** Tracks the revisions at which clearings remove logically deleted keys. */
    const followClearings = (isDue: (key: Uint8Array) => boolean): void => {
      for (const one of [...clearings, ...machine.clearings]) {
        // This clearing is started by a later command in the slot.
        if (one.revision > revision) continue;
        const removed = events.filter(
          (event) => event.revision === revision + 1 && event.record === undefined,
        );
        if (
          !removed.some(
            ({ key, previousRevision }) => isDue(key) && covers(one, key, { modRevision: previousRevision }),
          )
        )
          continue;
        this.reference.remove(
          removed.map(({ key }) => keyText(key)),
          { wallMs: nextWallMs(), revision: revision++, timeMs },
        );
      }
    };
    if (batch.commands.length === 0) followClearings(() => true);
    const bindings = batch.bindings && decodeBindings(batch.bindings, batch.commands);
    for (const [index, command] of batch.commands.entries()) {
      const outcome = outcomes[index];
      if (outcome === undefined || !this.#isExecution(command, outcome, bindings?.[index])) continue;
      if (!this.#forgotten.has(idOf(command.identity)))
        this.#executions.set(slotAt(this.#executions.size + 1), [{ slot: effects.slot, command, outcome }]);
      followClearings((key) =>
        keysOfOperation(command.operation).some(({ start }) => equalBytes(start, key)),
      );
      const [before, wallMs] = [revision, nextWallMs()];
      this.#execute(command, outcome, { revision, timeMs, ttlStartMs, wallMs, events });
      if (outcome.kind === "result") revision = outcome.result.revision;
      const begun = machine.clearings.find((one) => one.revision === revision);
      if (begun !== undefined && revision > before) this.reference.onClearing(begun, wallMs);
    }
    demand(
      revision === machine.revision,
      "keys expire on time, at their owner",
      () => `group ${machine.ownedShards.group} has revision ${machine.revision}, not ${revision}`,
    );
  }

  /** False for duplicate requests, and for those rejected before their keys were read. */
  #isExecution(
    { identity, operation }: Command,
    outcome: CommandOutcome,
    binding: Binding | undefined,
  ): boolean {
    const { repeated } = outcome.kind === "result" ? outcome : outcome.failure;
    const refusal = repeated ? "repeated" : outcome.kind === "failure" ? outcome.failure.code : undefined;
    this.#options.count(refusal === undefined ? `operation:${operation.kind}` : `refusal:${refusal}`);
    if (refusal !== undefined && refusal !== "condition_failed") return false;
    const id = idOf(identity);
    demand(
      operation.kind === "move-step" || !this.#executed.has(id),
      "I20 a request is executed once",
      () => `request ${id}, a ${operation.kind}`,
    );
    this.#executed.set(id, { identity, operation, outcome, binding });
    return true;
  }

  #execute(
    { operation }: Command,
    outcome: CommandOutcome,
    at: GroupTime & { readonly events: readonly ChangeRecord[] },
  ): void {
    const result = outcome.kind === "result" ? outcome.result : undefined;
    if ((operation.kind === "change-map" || operation.kind === "repair-map") && result !== undefined) {
      demand(
        operation.epoch === this.#epoch,
        "no epoch is skipped",
        () => `a plan for epoch ${operation.epoch} changed epoch ${this.#epoch}`,
      );
      this.#epoch++;
    }
    if (result?.kind === "reset-time") this.reference.onTimeReset();
    const [first] = keysOfOperation(operation);
    if (first === undefined) return;
    if (
      result?.kind === "delete-range" ||
      result?.kind === "clear-range" ||
      result?.kind === "delete-shards"
    ) {
      // The requesting client checks that no key is left.
      const deleted = at.events.filter(({ revision }) => result.count > 0 && revision === result.revision);
      const keys = deleted.map(({ key }) => keyText(key));
      return this.reference.remove(keys, at);
    }
    const wanted = this.reference.perform(familyOf(keyText(first.start)), operation, at);
    // A touch consumes a revision only while its key is being copied.
    const told = result?.kind === "touch" ? { ...result, revision: at.revision } : result;
    demand(
      equalData(told, wanted.kind === "result" ? wanted.result : undefined),
      "groups answer as one store",
      () =>
        `${operation.kind} of ${keyText(first.start)} gave ${JSON.stringify(outcome)}, not ${JSON.stringify(wanted)}`,
    );
  }
}

function idOf({ client, sequence }: Pick<RequestIdentity, "client" | "sequence">): string {
  return `${client.toHex()}.${sequence}`;
}

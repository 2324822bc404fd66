import { present } from "../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import { type Batch, expiringKeys } from "../../core/kv/command.ts";
import type { ChosenEntry } from "../../core/paxos/effects.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { decodeBatch } from "../../core/wire/commands/command-codec.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import { ClusterTimeOracle } from "../oracles/cluster-time.ts";
import { Compactions } from "../oracles/compaction.ts";
import { EarlyExpiryOracle } from "../oracles/early-expiry.ts";
import { equalData } from "../oracles/equal-data.ts";
import { Freshness } from "../oracles/freshness.ts";
import { Leases } from "../oracles/leases.ts";
import { ProtocolOracle } from "../oracles/protocol/protocol-oracle.ts";
import { StaleBounds } from "../oracles/stale-bounds.ts";
import type { StateRows } from "../oracles/state-rows.ts";
import { demand } from "../oracles/violation.ts";
import { stateText } from "../swarm/state-text.ts";
import { leaptMs } from "../swarm/world.ts";
import type { Member } from "../world/member.ts";
import type { GroupLog } from "./group-log.ts";
import type { Ledger } from "./ledger.ts";

/** A shard group's leader learns the time from heartbeats, so its clock lags by their delay. */
const HEARTBEAT_DELAY_MS_MAX = 1_000;

export interface GroupOracleOptions {
  readonly group: GroupId;
  readonly genesis: Membership;
  /** All nodes, including those outside the group. */
  readonly members: readonly Member[];
  readonly clockRates: readonly number[];
  readonly ledger: Ledger;
  readonly trueMs: () => number;
  /** Otherwise only the protocol, the ledger and a shard group's expiry are checked. */
  readonly isSeed: boolean;
}

/** The oracles of `../oracles/cluster-oracle.ts` for one group among several. The ledger takes the place of the model. */
export class GroupOracle {
  readonly protocol: ProtocolOracle;
  readonly bounds: StaleBounds;
  readonly freshness: Freshness;
  readonly compactions: Compactions;
  readonly #options: GroupOracleOptions;
  readonly #log: GroupLog;
  readonly #leases: Leases;
  readonly #pace: EarlyExpiryOracle;
  /** Only the root group has a clock of its own. */
  readonly #stamps: ClusterTimeOracle | undefined;
  /** For each member's index, the state that its disk last had. Absent until its process has taken a step. */
  readonly #states = new Map<number, StateRows>();
  readonly #rateMax: number;
  /** The greatest offset of a stamp from the fastest clock. */
  #leadMaxMs = Number.NEGATIVE_INFINITY;

  constructor(options: GroupOracleOptions) {
    const { group, members, clockRates, ledger } = options;
    const names = members.map(({ name }) => `${name} in group ${group}`);
    const diskOf = (index: number) => present(members[index], "the member exists").disk;
    const rateMax = Math.max(...clockRates, 1);
    this.#options = options;
    this.#rateMax = rateMax;
    this.#log = ledger.logOf(group);
    this.protocol = new ProtocolOracle({ ...options, names, diskOf });
    this.bounds = new StaleBounds(() => new Map(members.map(({ name, host }) => [name, host.nowMs()])));
    this.freshness = new Freshness(this.#log, this.bounds);
    this.compactions = new Compactions(this.#log);
    this.#leases = new Leases({ ...options, names });
    this.#pace = new EarlyExpiryOracle(rateMax, group === ROOT_GROUP ? undefined : HEARTBEAT_DELAY_MS_MAX);
    this.#stamps = group === ROOT_GROUP ? new ClusterTimeOracle(rateMax) : undefined;
  }

  onStep(member: Member, step: Step): void {
    const { group, ledger, isSeed } = this.#options;
    const index = member.id - 1;
    const { input, effects, view } = step;
    this.protocol.onStep(index, step);
    if (input.kind === "propose" && (isSeed || group !== ROOT_GROUP)) this.#onProposed(index, input.bytes);
    for (const entry of effects.chosen) {
      if (isSeed || group !== ROOT_GROUP) this.#onLearned(entry);
      else ledger.onChosen(group, entry);
    }
    if (!isSeed) return;
    this.#leases.onStep(index, step);
    if (input.kind === "state-durable" || !this.#states.has(index)) this.#checkState(member);
    if (effects.notices.some(({ kind }) => kind === "serving"))
      this.#stamps?.onServing(index, this.#log.metaAt(view.chosen).timeMs);
    if (view.role === "follower") this.#stamps?.onDeposed(index);
  }

  onDeath(index: number): void {
    this.protocol.onDeath(index);
    this.#leases.onDeath(index);
    this.#stamps?.onDeposed(index);
    this.#states.delete(index);
  }

  /** True time plus all monotonic clock jumps. */
  get #nowMs(): number {
    const { members, clockRates, trueMs } = this.#options;
    return trueMs() + leaptMs(members, clockRates);
  }

  #onProposed(index: number, bytes: Uint8Array): void {
    const batch = decodeBatch(bytes);
    if (typeof batch === "string") return;
    const nowMs = this.#nowMs;
    this.#leadMaxMs = Math.max(this.#leadMaxMs, batch.stampMs - nowMs * this.#rateMax);
    this.#stamps?.onProposed(index, batch.stampMs, nowMs);
    // A pause delays the root group's heartbeats by its whole length, which the manual states as a limitation.
    const { group, members } = this.#options;
    const { sinceResumeMs } = present(members[index], "the member exists").host;
    if (group === ROOT_GROUP || sinceResumeMs > HEARTBEAT_DELAY_MS_MAX) this.#pace.onProposed(batch, nowMs);
  }

  #onLearned(entry: ChosenEntry): void {
    const { group, ledger } = this.#options;
    const isFirst = entry.slot === this.#log.watermark;
    const batch = isFirst && entry.value.kind === "batch" ? decodeBatch(entry.value.bytes) : undefined;
    if (isFirst) this.bounds.onLearned();
    if (typeof batch === "object" && this.#options.isSeed) this.#checkCompactions(batch);
    ledger.onChosen(group, entry);
    if (typeof batch !== "object") return;
    const { timeMs } = this.#log.metaAt(entry.slot + 1);
    this.#pace.onApplied(
      entry.slot,
      batch,
      timeMs,
      group === ROOT_GROUP ? timeMs : ttlStartMs(batch, timeMs),
    );
  }

  /** These clients never ask for a compaction, so each is the leader's. */
  #checkCompactions({ commands, stampMs }: Batch): void {
    // A borrowed clock may be set back between the decision and the stamp, so only the fastest clock bounds the age.
    const atMs = this.#stamps ? stampMs : Math.max(stampMs, this.#leadMaxMs + this.#nowMs * this.#rateMax);
    for (const { operation } of commands)
      if (operation.kind === "compact") this.compactions.onChosen(operation, atMs, true);
  }

  #checkState({ id, name, storage, disk }: Member): void {
    const { group } = this.#options;
    const found = storage.readState(group);
    const watermark = found?.watermark ?? (1 as Slot);
    const about = (): string => `${name} in group ${group} at ${watermark}`;
    demand(watermark <= disk.lastLog(group).summary.learned, "I14 no state is ahead of its log", about);
    const right = this.#log.stateAt(watermark, this.#states.get(id - 1));
    this.#states.set(id - 1, right);
    if (found === undefined) return;
    demand(stateText(found) === stateText(right), "I18 a state matches its slots", about);
    demand(
      equalData(pastOf(found), pastOf(right)),
      "I18 a state keeps every change that is not compacted",
      about,
    );
  }
}

/** The changes and tombstones that a state must still have. Each member removes the older ones at its own pace. */
function pastOf(state: StateRows): unknown {
  const { compacted } = state.meta;
  const changes = state
    .eventRows(compacted + 1)
    .flatMap(({ events }) => events)
    .filter(({ revision }) => revision > compacted)
    .map(({ key, revision, record, previousRevision }) => ({ key, revision, record, previousRevision }));
  return [changes, [...state.deleted].filter(([, revision]) => revision > compacted).sort()];
}

/** A delayed heartbeat may set a shard group's stamp back by any amount. Only a batch that starts a TTL has to allow for that. */
function ttlStartMs({ commands, stampMs, lagMs = 0 }: Batch, timeMs: number): number {
  const startsTtl = commands.some(({ operation }) => expiringKeys(operation).length > 0);
  return startsTtl ? Math.max(timeMs, stampMs + lagMs) : Number.POSITIVE_INFINITY;
}

import { present } from "../../../core/base/assert.ts";
import { BALLOT_ZERO, type GroupId } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { Batch, Command } from "../../../core/kv/command.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import { LINEARIZABLE } from "../../../core/wire/request-messages.ts";
import { readRefusal } from "../../../node/runtime/reads/shard-reads.ts";
import type { ReadRequest } from "../../../node/runtime/reads/waiting-reads.ts";
import { demandRule } from "../../explore/broken-rule.ts";
import { equalData } from "../../oracles/equal-data.ts";
import { stateText } from "../../swarm/state-text.ts";
import { LoneReplica } from "../lone-replica.ts";

/** The state of a group after it has applied some log. States are immutable and interned. */
export interface GroupState {
  readonly id: number;
  readonly replica: LoneReplica;
  /** Its keys, records and TTLs, as text. */
  readonly content: string;
  /** Whether a node in this state serves reads of the key. */
  readonly serves: boolean;
  readonly log: readonly Batch[];
  readonly next: Map<SlotContent, Applied>;
}

/** The content of a slot: one command, or a later cluster time. */
export type SlotContent = Command | number;

export interface Applied {
  readonly state: GroupState;
  readonly outcome: CommandOutcome | undefined;
}

/** The states of the groups in a search. Each entry is applied to each state only once. */
export class GroupStates {
  readonly #crypto: Crypto;
  readonly #read: ReadRequest;
  readonly #byText = new Map<string, GroupState>();

  constructor(crypto: Crypto, key: Uint8Array) {
    this.#read = { kind: "get", id: 0, timeoutMs: 0, key, consistency: LINEARIZABLE };
    this.#crypto = crypto;
  }

  empty(group: GroupId): GroupState {
    return this.#stateOf(new LoneReplica(group, this.#crypto), []);
  }

  apply(state: GroupState, entry: SlotContent): Applied {
    return state.next.getOrInsertComputed(entry, () => this.#compute(state, entry));
  }

  /** One replica has run since the first slot, and another has crashed just before this one. They must agree. */
  #compute(before: GroupState, entry: SlotContent): Applied {
    const { machine, rows } = before.replica;
    const content =
      typeof entry === "number"
        ? { stampMs: entry, commands: [] }
        : { stampMs: machine.timeMs, commands: [entry] };
    const batch = { ...content, wallMs: 0, stampBallot: BALLOT_ZERO };
    const log = [...before.log, batch];
    const lasting = new LoneReplica(machine.ownedShards.group, this.#crypto);
    const applied = present(log.map((one) => lasting.apply(one)).at(-1), "the log has a slot");
    const restarted = new LoneReplica(machine.ownedShards.group, this.#crypto, rows);
    demandRule(
      equalData(applied, restarted.apply(batch)),
      "I18",
      () => "a restarted replica applies the slot differently",
    );
    // No-op slots are omitted from the log. Otherwise duplicates would make the state space infinite.
    const isVoid = applied.effects.rows.length === 0 && equalData(applied.effects.meta, rows.meta);
    return { state: isVoid ? before : this.#stateOf(restarted, log), outcome: applied.outcomes[0] };
  }

  #stateOf(replica: LoneReplica, log: readonly Batch[]): GroupState {
    const { rows, machine } = replica;
    const text = JSON.stringify([machine.ownedShards.group, stateText(rows), rows.events, [...rows.deleted]]);
    const keys = rows.keys.map(([key, { value, modRevision, version }]) => {
      const end = rows.expiries.get(keyText(key));
      return `${keyText(key)}=${keyText(value)} r${modRevision} v${version}${end?.kind === "ttl" ? ` until ${end.expiresMs}` : ""}`;
    });
    const serves = readRefusal(machine.ownedShards, this.#read) === undefined;
    return this.#byText.getOrInsertComputed(text, () => ({
      id: this.#byText.size,
      replica,
      content: keys.join(", "),
      serves,
      log,
      next: new Map(),
    }));
  }
}

import { present } from "../../../core/base/assert.ts";
import { ROOT_GROUP, type Slot, slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { ChainDigest } from "../../../core/paxos/log/digest.ts";
import type { LogEntry } from "../../../core/paxos/log/log-reader.ts";
import { equalValues, type Value } from "../../../core/paxos/value.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import type { DiskRecord } from "../disk-record.ts";
import { demand } from "../violation.ts";
import { GoverningHistory, votersOf } from "./governing-history.ts";

/** A node's report of what it learned: every slot in [from, watermark) holds what `read` returns. */
export interface Learning {
  readonly node: string;
  readonly from: Slot;
  readonly watermark: Slot;
  readonly digest: number;
  readonly read: (slot: Slot) => LogEntry | "damaged" | undefined;
}

/**
 * Takes the value of each slot from the first node that learns it. Checks that every other node has the same value, at
 * all times and after every crash.
 */
export class SlotOracle {
  readonly #digest: ChainDigest;
  readonly #disks: () => readonly DiskRecord[];
  readonly #values: Value[] = [];
  /** The chain digest at each watermark. */
  readonly #digests = new Map<number, number>();
  #governing: GoverningHistory | undefined;
  /** The state hash at each applied watermark, and the member that reported it first. */
  readonly #stateHashes = new Map<number, { readonly name: string; readonly stateHash: number }>();

  /** `disks` returns the disk of every node, including those that are down. */
  constructor(crypto: Pick<Crypto, "crc32">, disks: () => readonly DiskRecord[]) {
    this.#digest = new ChainDigest(crypto);
    this.#disks = disks;
  }

  /** The number of slots learned by any node, excluding slot 0. */
  get learned(): number {
    return this.#values.length;
  }

  onLearned(learning: Learning): void {
    const { node, from, watermark, digest } = learning;
    for (let at = from; at < watermark; at = slot(at + 1)) {
      if (at === 0) continue;
      const entry = learning.read(at);
      if (entry !== undefined && entry !== "damaged") this.#onValue(node, at, entry.value);
    }
    this.#onDigest(node, watermark, digest);
  }

  /** Checks the status that a node reports between two iterations. */
  onStatus(status: NodeStatus): void {
    const { name, chosen, applied, digest, stateDurable, firstKept, end } = status;
    // While a snapshot is being installed, the log begins above everything that is applied.
    const isInstalling = applied < firstKept && chosen >= firstKept;
    demand(
      stateDurable <= applied &&
        applied <= chosen &&
        chosen <= end &&
        (firstKept <= stateDurable || isInstalling),
      "I14 watermarks are in order",
      () => `${name}: ${firstKept} ${stateDurable} ${applied} ${chosen} ${end}`,
    );
    this.#onDigest(name, chosen, digest);
    this.#onStateHash(status);
  }

  /** Members that applied the same slots must have the same state, regardless of restarts and snapshots. */
  #onStateHash({ name, applied, stateHash }: NodeStatus): void {
    const known = this.#stateHashes.getOrInsertComputed(applied, () => ({ name, stateHash }));
    demand(
      known.stateHash === stateHash,
      "I18 equal slots, equal states",
      () => `the hash of ${name}'s state at ${applied} differs from ${known.name}'s`,
    );
  }

  #onValue(node: string, at: Slot, value: Value): void {
    const known = this.#values[at - 1];
    if (known !== undefined) {
      demand(
        equalValues(known, value),
        "I1 one value per slot",
        () => `${node} learned a value in slot ${at} that differs from the one learned before`,
      );
      return;
    }
    if (at !== this.#values.length + 1) return;
    this.#values.push(value);
    const previous =
      at === 1 ? 0 : present(this.#digests.get(at), "the digest of the previous slot is known");
    this.#digests.set(at + 1, this.#digest.extend(previous, at, value));
    this.#demandQuorum(node, at, value);
  }

  /** The first node to learn a slot may do so only once a quorum has it on disk. */
  #demandQuorum(node: string, at: Slot, value: Value): void {
    const disks = this.#disks();
    this.#governing ??= new GoverningHistory(present(disks[0], "some member has a disk").identity.genesis);
    const voters = votersOf(this.#governing.membershipAt(at));
    const holders = disks
      .filter(({ identity }) => voters.includes(identity.node))
      .filter((disk) => {
        const log = disk.log(ROOT_GROUP);
        if (log.damaged.has(at) || at < log.summary.firstKept) return true;
        const entry = log.entries.get(at);
        return entry !== undefined && equalValues(entry.value, value);
      });
    demand(
      holders.length > voters.length / 2,
      "I4 chosen by a quorum of disks",
      () => `${node} learned slot ${at}, which ${holders.length} of ${voters.length} disks hold`,
    );
    this.#governing.onChosen(at, value);
  }

  #onDigest(node: string, watermark: Slot, digest: number): void {
    const known = this.#digests.get(watermark);
    demand(
      known === undefined || known === digest,
      "I2 equal slots, equal digests",
      () => `${node} has digest ${digest} at ${watermark}, but the learned values give ${known}`,
    );
  }
}

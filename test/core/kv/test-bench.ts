import { createHash } from "node:crypto";
import { CLUSTER_LATEST } from "../../../src/core/base/cluster-version.ts";
import type { Slot } from "../../../src/core/base/ids.ts";
import type { Command, Operation } from "../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../src/core/kv/exactly-once/bindings.ts";
import { EventHistory } from "../../../src/core/kv/history/event-history.ts";
import { type AppliedSlot, Machine } from "../../../src/core/kv/machine.ts";
import type { CommandOutcome } from "../../../src/core/kv/outcome.ts";
import { batch, command, TestState, testCrypto } from "./test-state.ts";

/** A machine over tables in memory; each call is the next slot. */
export class Bench {
  readonly state = new TestState();
  readonly machine = new Machine(this.state, this.state.recovered(), testCrypto);
  readonly events = new EventHistory(this.state, this.machine);
  slot = 1;

  apply(stampMs: number, ...commands: readonly Command[]): AppliedSlot {
    const applied = this.machine.apply(this.slot++ as Slot, batch(stampMs, ...commands));
    this.state.add(applied.effects);
    return applied;
  }

  one(stampMs: number, one: Command): CommandOutcome {
    return this.apply(stampMs, one).outcomes[0] as CommandOutcome;
  }
}

/** A state machine with one client, whose sequence number rises with each request. */
export class Asker {
  readonly bench = new Bench();
  sequence = 0;

  ask(operation: Operation): CommandOutcome {
    return this.bench.one(0, command(operation, { sequence: ++this.sequence }));
  }

  /** Sends an operation under the previous sequence number. */
  again(operation: Operation): CommandOutcome {
    return this.bench.one(0, command(operation, { sequence: this.sequence }));
  }

  /** Like `ask` and `again`, in a cluster whose members are all upgraded. Later requests must come this way too. */
  askUpgraded(operation: Operation, sequence = ++this.sequence, wallMs?: number): CommandOutcome {
    const { bench } = this;
    const one = command(operation, { sequence });
    const bindings = encodeBindings([
      { principal: "", hash: createHash("sha256").update(one.payload).digest("binary") },
    ]);
    const applied = bench.machine.apply(bench.slot++ as Slot, {
      ...batch(0, one),
      ...(wallMs !== undefined && { wallMs }),
      bindings,
      clusterVersion: CLUSTER_LATEST,
    });
    bench.state.add(applied.effects);
    return applied.outcomes[0] as CommandOutcome;
  }

  /** All keys and values as text, by key. */
  content(): Record<string, string> {
    const entries = [...this.bench.state.range(new Uint8Array(0), undefined)];
    return Object.fromEntries(entries.map(([key, { value }]) => [shown(key), shown(value)]));
  }
}

function shown(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}

/** A failure as `code outcome`, a result as `result`. */
export function code(outcome: CommandOutcome): string {
  return outcome.kind === "failure" ? `${outcome.failure.code} ${outcome.failure.outcome}` : outcome.kind;
}

/** The outcome as a retry would receive it. */
export function asRepeat(outcome: CommandOutcome): CommandOutcome {
  if (outcome.kind === "result") return { ...outcome, repeated: true };
  return { kind: "failure", failure: { ...outcome.failure, repeated: true } };
}

import type { Failure } from "../../../src/core/base/errors.ts";
import type { Command } from "../../../src/core/kv/command.ts";
import { decodeReply, decodeRequest } from "../../../src/core/wire/client-codec.ts";
import { decodeBatch, decodeCommand } from "../../../src/core/wire/commands/command-codec.ts";
import { demand } from "../../../src/lab/oracles/violation.ts";
import type { TransportWatcher } from "../../../src/lab/world/watched-transport.ts";
import type { Step } from "../../../src/node/runtime/base/step.ts";

/** The fraction of its normal throughput that an overloaded cluster must sustain. */
const RATE_PART_MIN = 0.8;
/** The maximum latency of a request that must not queue behind the burst. The burst's own requests wait for seconds. */
const PROMPT_MS = 500;
/** The fraction of the burst's requests that may time out instead of being served or refused. */
const TIMED_OUT_PART_MAX = 0.05;
/** A retry that crosses its reply in flight is not deduplicated, so this fraction of writes may be proposed twice. */
const CROSSED_PART_MAX = 0.1;

/** Checks the behavior of an overloaded cluster. Its network and disks must have no faults. */
export class OverloadOracle {
  /** Set once the cluster has a leader. */
  isLed = false;
  /** Set once the burst's clients have disconnected and in-flight work has had time to finish. */
  isDeserted = false;
  served = 0;
  #refused = 0;
  #timedOut = 0;
  #proposedAgain = 0;
  readonly #proposed = new Set<string>();

  onStep(node: string, { input, effects }: Step): void {
    const stands = effects.notices.some(({ kind }) => kind === "became-candidate");
    demand(!(this.isLed && stands), "load does not change the leader", () => `${node} started an election`);
    const batch = input.kind === "propose" ? decodeBatch(input.bytes) : undefined;
    for (const command of typeof batch === "object" ? batch.commands : []) {
      const id = idOf(command);
      if (this.#proposed.has(id)) this.#proposedAgain++;
      this.#proposed.add(id);
      if (command.operation.kind === "put") this.#onWork(`${node} proposes ${id}`);
    }
  }

  /** Watches one client of the burst. */
  watcher(): TransportWatcher {
    const unanswered = new Map<number, string>();
    return {
      onQueued: (payload) => {
        const request = decodeRequest(payload);
        if (typeof request === "string" || request.kind !== "mutate") return;
        const id = idOf(decodeCommand(request.command) as Command);
        demand(![...unanswered.values()].includes(id), "a held request is not sent again", () => id);
        unanswered.set(request.id, id);
      },
      onPayload: (payload) => {
        const reply = decodeReply(payload);
        if (typeof reply === "string") return;
        unanswered.delete(reply.id);
        if (reply.body.kind === "range") this.#onWork(`${reply.servedBy} answers a range`);
      },
      onDown: () => unanswered.clear(),
    };
  }

  /** Call when one of the burst's requests completes. */
  onEnded(failure: Failure | undefined): void {
    if (failure === undefined) this.served++;
    else if (failure.code === "overloaded") this.#refused++;
    else this.#timedOut++;
  }

  /** Call when a request that the burst must not delay completes. `rule` names the guarantee. */
  onBystander(rule: string, tookMs: number, failure: Failure | undefined): void {
    demand(
      failure === undefined && tookMs <= PROMPT_MS,
      rule,
      () => `${failure?.message ?? "an answer"} after ${Math.round(tookMs)} ms`,
    );
  }

  /** The rates are in requests per second. */
  judgeBurst(calmRate: number, burstRate: number): void {
    demand(
      this.#proposedAgain <= CROSSED_PART_MAX * this.#proposed.size,
      "a held request is not proposed again",
      () => `${this.#proposedAgain} duplicates of ${this.#proposed.size} writes`,
    );
    const counts = (): string =>
      `${this.served} served, ${this.#refused} refused, ${this.#timedOut} timed out`;
    demand(
      burstRate >= RATE_PART_MIN * calmRate,
      "overload does not lower the rate",
      () => `${burstRate} per second instead of ${calmRate}; ${counts()}`,
    );
    demand(
      this.#timedOut <= TIMED_OUT_PART_MAX * (this.served + this.#refused),
      "what cannot be served in time is refused",
      counts,
    );
  }

  /** `sender` is the client currently overloading the cluster, if any. */
  judgeAlarms(alarms: readonly string[], sender: string | undefined): void {
    const told = [...new Set(alarms)].join("; ");
    demand(
      told === (sender === undefined ? "" : `overloaded by ${sender}`),
      "an alarm names who overloads",
      () => `the alarms are "${told}"`,
    );
  }

  #onWork(what: string): void {
    demand(!this.isDeserted, "work whose caller has gone is dropped", () => what);
  }
}

function idOf({ identity }: Command): string {
  return `${identity.client.toHex()}:${identity.sequence}`;
}

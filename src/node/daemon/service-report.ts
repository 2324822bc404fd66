import { unreachable } from "../../core/base/assert.ts";
import { DISK_TIMEOUT_MS } from "../../core/base/limits.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import type { ServiceManager } from "../../system/io/kernel/sd-notify.ts";

/** The interval between status checks. */
const LOOK_MS = 1_000;
/** The minimum interval between status texts. */
const TEXT_MS = 3_000;
/** The extra time requested from the manager while startup makes progress, and the interval between requests. */
const EXTENSION_MS = 60_000;
const EXTEND_EVERY_MS = 10_000;
/** A replay that stalls for this long depends on other members, so readiness stops waiting for it. */
const STILL_MS = 5_000;
/** Pings sent within each watchdog timeout. */
const PINGS_PER_WATCHDOG = 3;
/** The watchdog timer restarts at each ping, so infrequent pings would reduce the tolerance for disk stalls. */
const PING_MS_MAX = 10_000;
/** A member with fewer unapplied slots counts as caught up. */
const IN_STEP_SLOTS = 1_000;

/** The parts of a node's status that the report uses. */
export type ReportedStatus = Pick<
  NodeStatus,
  "name" | "role" | "serving" | "leader" | "chosen" | "applied" | "alarms"
>;

export interface ServiceReportOptions {
  readonly manager: ServiceManager;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly diskTimeoutMs: number;
}

type Phase =
  | { readonly kind: "opening" }
  /** `target` is the chosen watermark at startup; all slots below it must be applied. */
  | { readonly kind: "replaying"; readonly target: number; applied: number; movedAtMs: number }
  | { readonly kind: "ready" }
  | { readonly kind: "stopping" };

/**
 * Reports the node's state to the service manager. The node is ready once it listens and has replayed its own log.
 * Readiness does not require a quorum, because restarting this node would not restore one.
 */
export class ServiceReport {
  readonly #options: ServiceReportOptions;
  #phase: Phase = { kind: "opening" };
  #extendedAtMs: number;
  #text: string | undefined;
  #textAtMs = 0;

  /** Starts extending the start timeout and pinging the watchdog. */
  constructor(options: ServiceReportOptions) {
    this.#options = options;
    const { manager, timers, clock, diskTimeoutMs } = options;
    this.#extendedAtMs = clock.nowMs();
    this.#extend();
    this.#say("opening the data directory");
    timers.every(EXTEND_EVERY_MS, () => {
      if (this.#phase.kind === "opening") this.#extend();
    });
    const { watchdogMs } = manager;
    if (watchdogMs === undefined) return;
    // A stalled disk can block the event loop. The unit's watchdog allows only for the default `disk.timeout`.
    const extraMs = diskTimeoutMs - DISK_TIMEOUT_MS;
    if (extraMs > 0) manager.notify(`WATCHDOG_USEC=${Math.round((watchdogMs + extraMs) * 1000)}`);
    timers.every(Math.min(PING_MS_MAX, watchdogMs / PINGS_PER_WATCHDOG), () => manager.notify("WATCHDOG=1"));
  }

  /** Call once the node listens. `status` is then polled every second. */
  listening(status: () => ReportedStatus): void {
    const { chosen, applied } = status();
    this.#phase = { kind: "replaying", target: chosen, applied, movedAtMs: this.#options.clock.nowMs() };
    this.#look(status());
    this.#options.timers.every(LOOK_MS, () => this.#look(status()));
  }

  stopping(): void {
    this.#phase = { kind: "stopping" };
    this.#options.manager.notify("STOPPING=1");
    this.#say("transferring leadership and shutting down");
  }

  #look(status: ReportedStatus): void {
    const phase = this.#phase;
    switch (phase.kind) {
      case "opening":
      case "stopping":
        return;
      case "replaying": {
        const nowMs = this.#options.clock.nowMs();
        if (status.applied > phase.applied) {
          phase.applied = status.applied;
          phase.movedAtMs = nowMs;
        }
        const isWhole = status.applied >= phase.target;
        if (!isWhole && nowMs - phase.movedAtMs < STILL_MS) {
          this.#sayInTime(`replaying the log: slot ${rounded(status.applied)} of ${rounded(phase.target)}`);
          if (nowMs - this.#extendedAtMs >= EXTEND_EVERY_MS) this.#extend();
          return;
        }
        this.#phase = { kind: "ready" };
        // Send the status first, so that it is visible when `systemctl start` returns.
        this.#say(textOf(status));
        return this.#options.manager.notify("READY=1");
      }
      case "ready":
        return this.#sayInTime(textOf(status));
      default:
        unreachable(phase);
    }
  }

  #extend(): void {
    this.#extendedAtMs = this.#options.clock.nowMs();
    this.#options.manager.notify(`EXTEND_TIMEOUT_USEC=${EXTENSION_MS * 1000}`);
  }

  /** Sends the status text if it changed, at most once per TEXT_MS. */
  #sayInTime(text: string): void {
    if (this.#options.clock.nowMs() - this.#textAtMs >= TEXT_MS) this.#say(text);
  }

  #say(text: string): void {
    if (text === this.#text) return;
    this.#text = text;
    this.#textAtMs = this.#options.clock.nowMs();
    this.#options.manager.notify(`STATUS=${text}`);
  }
}

/** One line with the node's name, role, lag and alarms. */
function textOf(status: ReportedStatus): string {
  const lag = status.chosen - status.applied;
  const step = lag < IN_STEP_SLOTS ? "in step" : `${rounded(lag)} slots behind`;
  const alarms = status.alarms.length === 0 ? "" : `; alarms: ${status.alarms.join(", ")}`;
  return `${status.name} ${roleOf(status)}, ${step}${alarms}`;
}

function roleOf({ role, serving, leader }: ReportedStatus): string {
  if (role === "leader") return serving ? "leads" : "becoming leader";
  if (leader !== undefined && role === "follower") return `follows ${leader.name}`;
  return "has no leader: a majority of the members must be reachable";
}

/** Rounds to two significant digits, so that the text does not change constantly. */
function rounded(count: number): string {
  return count < 100 ? `${count}` : `${Number(count.toPrecision(2))}`;
}

import { BALLOT_ZERO, type Ballot, NOBODY, type NodeId, type Slot, slot } from "../../base/ids.ts";

/** Minimum timeout for each phase: the target catching up, and then taking over. No writes are accepted meanwhile. */
const PHASE_MS_MIN = 600;
/** A phase takes several sequential commits and round trips, so its timeout also allows for this many writes. */
const PHASE_WRITES = 4;
const PHASE_MS_MAX = 6_000;
const RESEND_MS = 200;

/** Maximum duration of a leadership transfer, given a write latency of `costMs`. */
export function handOverMsMax(costMs: number): number {
  return 2 * Math.min(PHASE_MS_MAX, PHASE_MS_MIN + PHASE_WRITES * costMs);
}

type HandOverState =
  | { readonly kind: "none" }
  | { readonly kind: "draining"; readonly target: NodeId; readonly untilMs: number; readonly phaseMs: number }
  | { readonly kind: "sent"; readonly target: NodeId; readonly untilMs: number; readonly resendMs: number };

const NONE: HandOverState = { kind: "none" };

/** The leader's next step in a leadership transfer. */
export type HandOverStep = "nothing" | "send" | "prepare-again";

/**
 * The leader's side of a leadership transfer to another voter: stop proposing, wait until the target is up to date,
 * then ask it to campaign. After that, nothing more is proposed at this ballot, even if the target does not respond.
 * Source: Ongaro 2014, 3.10.
 */
export class HandOver {
  /** Goes from `none` to `draining`, and then back or on to `sent`, which is final. */
  private _state: HandOverState = NONE;

  get isUnderWay(): boolean {
    return this._state.kind !== "none";
  }

  /** Once the request is sent, the ballot proposes nothing more and has no lease. */
  get isSent(): boolean {
    return this._state.kind === "sent";
  }

  get target(): NodeId {
    return this._state.kind === "none" ? NOBODY : this._state.target;
  }

  begin(target: NodeId, nowMs: number, costMs = 0): void {
    if (this._state.kind === "none") {
      const phaseMs = handOverMsMax(costMs) / 2;
      this._state = { kind: "draining", target, untilMs: nowMs + phaseMs, phaseMs };
    }
  }

  /** `isTargetReady`: nothing is in flight and the target has learned everything. */
  advance(isTargetReady: boolean, nowMs: number): HandOverStep {
    const state = this._state;
    if (state.kind === "none") return "nothing";
    if (state.kind === "draining") {
      if (isTargetReady) return this._send(state.target, nowMs + state.phaseMs, nowMs);
      // The target has not been asked to campaign yet, so this leader can resume.
      if (nowMs >= state.untilMs) this._state = NONE;
      return "nothing";
    }
    if (nowMs >= state.untilMs) return "prepare-again";
    return nowMs >= state.resendMs ? this._send(state.target, state.untilMs, nowMs) : "nothing";
  }

  private _send(target: NodeId, untilMs: number, nowMs: number): HandOverStep {
    this._state = { kind: "sent", target, untilMs, resendMs: nowMs + RESEND_MS };
    return "send";
  }
}

/** A request to campaign. An operator's request has BALLOT_ZERO, and is valid under any leader and promise. */
interface RequestToStand {
  readonly ballot: Ballot;
  readonly chosen: Slot;
  readonly untilMs: number;
}

/**
 * The target's side of a leadership transfer. It defers the campaign until this node has learned all slots chosen under
 * the previous leader.
 */
export class TakeOver {
  /** At most one request, which `take` returns at most once. A duplicate does not extend its deadline. */
  private _call: RequestToStand | undefined;

  onHandOver(ballot: Ballot, chosen: Slot, nowMs: number): void {
    if (this._call?.ballot === ballot) return;
    this._call = { ballot, chosen, untilMs: nowMs + PHASE_MS_MIN };
  }

  /** Call when an operator forces an election because no leader responds. */
  onOperatorRequest(nowMs: number): void {
    this._call = { ballot: BALLOT_ZERO, chosen: slot(0), untilMs: nowMs + PHASE_MS_MIN };
  }

  /**
   * Returns the requested ballot once, when it is time to prepare: the previous leader's ballot, or
   * BALLOT_ZERO for an operator's request. Undefined while this node has not caught up or `mayStand` refuses.
   * A request ends when it times out, or when `promised` is above the previous leader's ballot.
   */
  take(
    { learned, promised }: { readonly learned: Slot; readonly promised: Ballot },
    nowMs: number,
    mayStand: (handedOver: Ballot) => boolean,
  ): Ballot | undefined {
    const call = this._call;
    if (call === undefined) return undefined;
    if (nowMs >= call.untilMs || (call.ballot !== BALLOT_ZERO && promised > call.ballot)) {
      this._call = undefined;
      return undefined;
    }
    if (learned < call.chosen || !mayStand(call.ballot)) return undefined;
    this._call = undefined;
    return call.ballot;
  }
}

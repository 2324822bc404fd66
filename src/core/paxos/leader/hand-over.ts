import { BALLOT_ZERO, type Ballot, NOBODY, type NodeId, type Slot, slot } from "../../base/ids.ts";

/** The target has this long to catch up. The group takes no writes meanwhile. */
const DRAIN_MS = 600;
/** Once it was asked to stand, the target has this long to depose its predecessor. */
const TAKE_OVER_MS = 600;
/** A hand-over has succeeded or failed after this long. */
export const HAND_OVER_MS_MAX = DRAIN_MS + TAKE_OVER_MS;
const RESEND_MS = 200;

type HandOverState =
  | { readonly kind: "none" }
  | { readonly kind: "draining"; readonly target: NodeId; readonly untilMs: number }
  | { readonly kind: "sent"; readonly target: NodeId; readonly untilMs: number; readonly resendMs: number };

const NONE: HandOverState = { kind: "none" };

/** The leader's next step in a hand-over. */
export type HandOverStep = "nothing" | "send" | "prepare-again";

/**
 * The leader's side of a hand-over to another voter: stop proposing, wait until the target is up to date,
 * then ask it to stand. From then on nothing is proposed at this ballot again, even if no answer comes.
 * Source: Ongaro 2014, 3.10.
 */
export class HandOver {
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

  begin(target: NodeId, nowMs: number): void {
    if (this._state.kind === "none") {
      this._state = { kind: "draining", target, untilMs: nowMs + DRAIN_MS };
    }
  }

  /** `isTargetReady`: nothing is in flight and the target has learned everything. */
  advance(isTargetReady: boolean, nowMs: number): HandOverStep {
    const state = this._state;
    if (state.kind === "none") return "nothing";
    if (state.kind === "draining") {
      if (isTargetReady) return this._send(state.target, nowMs + TAKE_OVER_MS, nowMs);
      // The target was not asked yet, so this leader may simply go on.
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

/** A request to stand for election. An operator's has BALLOT_ZERO, and is valid under any leader and promise. */
interface RequestToStand {
  readonly ballot: Ballot;
  readonly chosen: Slot;
  readonly untilMs: number;
}

/**
 * The target's side of a hand-over. It keeps the request to stand until this node has learned everything that
 * its predecessor had chosen.
 */
export class TakeOver {
  private _call: RequestToStand | undefined;

  onHandOver(ballot: Ballot, chosen: Slot, nowMs: number): void {
    if (this._call?.ballot === ballot) return;
    this._call = { ballot, chosen, untilMs: nowMs + TAKE_OVER_MS };
  }

  /** Call when an operator asks this node to stand because no leader answers. */
  onOperatorRequest(nowMs: number): void {
    this._call = { ballot: BALLOT_ZERO, chosen: slot(0), untilMs: nowMs + TAKE_OVER_MS };
  }

  /**
   * Returns the requested ballot once, when it is time to prepare: the ballot that was handed over, or
   * BALLOT_ZERO for an operator's request. Undefined while this node has not caught up or `mayStand` refuses.
   * A request ends when its time is over, or when `promised` is above the ballot that was handed over.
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

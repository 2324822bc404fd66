import type { ErrorCode, Outcome } from "../../core/base/errors.ts";
import type { NodeAction, Question } from "./script.ts";

/** The request timeout. */
export const TIMEOUT_MS = 5_000;
/** How long a leader may try to transfer leadership. */
export const HAND_OVER_MS = 1_000;

/** The reply to a request. `revision` is the store's. */
export type Answer =
  | { readonly kind: "done"; readonly revision: number }
  | { readonly kind: "value"; readonly value: string; readonly revision: number }
  /** The key did not exist (get or delete). */
  | { readonly kind: "absent"; readonly revision: number }
  | { readonly kind: "error"; readonly code: ErrorCode; readonly outcome: Outcome; readonly message: string };

/** The simulated or real cluster that a script runs against. A rejected call aborts the script. */
export interface ChiWorld {
  /** `start` and `recover` start a process; `fail` kills it like `kill -9`. */
  act(action: NodeAction, node: string): Promise<void>;
  /** Drops all traffic between members of different groups. Replaces any earlier partition. */
  partition(groups: readonly (readonly string[])[]): Promise<void>;
  heal(): Promise<void>;
  wait(ms: number): Promise<void>;
  /** Sends the request only to the given node. Errors and timeouts resolve as responses instead of rejecting. */
  ask(question: Question): Promise<Answer>;
  /** Returns the reachable leader with the highest ballot. */
  leader(): Promise<string | undefined>;
  /** Asks `leader` to transfer leadership to `node`. Resolves when the transfer succeeds or fails. */
  handOver(leader: string, node: string): Promise<void>;
  close(): Promise<void>;
}

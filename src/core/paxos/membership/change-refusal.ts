/** Why this node cannot currently make the requested membership change. */
export type ChangeRefusal =
  /** This node is not the leader, or is not serving yet. */
  | "not-serving"
  /** Another change, or a leadership transfer, is in progress. */
  | "busy"
  /** The last change is not settled yet. */
  | "unsettled"
  /** The new membership differs from the current one by more than one step. */
  | "no-step"
  /** The change would remove the leader, which has to transfer leadership first. */
  | "removes-leader"
  /** The learner to be promoted has not caught up or has not responded recently. */
  | "behind"
  /** The new voters lack a responsive quorum that can store entries. */
  | "no-quorum";

/** Why this node cannot currently make the requested membership change. */
export type ChangeRefusal =
  /** This node does not lead, or does not serve yet. */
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
  /** No quorum of the future voters has answered recently and can store entries. */
  | "no-quorum";

/** Why this node cannot change the membership as asked at the moment. */
export type ChangeRefusal =
  /** This node does not lead, or does not serve yet. */
  | "not-serving"
  /** Another change, or a leadership transfer, is under way. */
  | "busy"
  /** The last change is not settled yet. */
  | "unsettled"
  /** The new membership is not one step away from the one in force. */
  | "no-step"
  /** The change would remove the leader, which has to hand over first. */
  | "removes-leader"
  /** The learner that would get a vote has not caught up, or has not answered lately. */
  | "behind"
  /** No quorum of the future voters has answered lately and can store entries. */
  | "no-quorum";

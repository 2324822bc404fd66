/** What a request for the door's health tests, besides that the node answers. */
export interface HealthChecks {
  /** The node has a leader and serves a linearizable read. */
  readonly quorum: boolean;
  /** The node has space for writes. */
  readonly space: boolean;
}

/**
 * The checks that etcd 3.5 makes for this path; undefined if the path is not about health. A full store stays ready,
 * because it serves reads, and needs deletes to recover.
 */
export function healthChecksOf(path: string, query: string): HealthChecks | undefined {
  const parameters = new URLSearchParams(query);
  const excluded = parameters.getAll("exclude");
  switch (path) {
    case "/health":
      return { quorum: parameters.get("serializable") !== "true", space: !excluded.includes("NOSPACE") };
    case "/readyz":
    case "/readyz/linearizable_read":
      return {
        quorum: parameters.get("serializable") !== "true" && !excluded.includes("linearizable_read"),
        space: false,
      };
    case "/livez":
    case "/livez/serializable_read":
    case "/readyz/serializable_read":
      return { quorum: false, space: false };
    default:
      return undefined;
  }
}

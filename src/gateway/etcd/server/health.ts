/** Health checks beyond basic liveness. The names match etcd's, except for `space`. */
export type HealthCheck =
  "serializable_read" | "linearizable_read" | "data_corruption" | "non_learner" | "space";

/** Resolves to the failure reason, or undefined if healthy. */
export type HealthProblem = (check: HealthCheck) => Promise<string | undefined>;

export interface ProbeAnswer {
  readonly isHealthy: boolean;
  readonly type: string;
  readonly body: string;
}

/** A full store stays ready, because it serves reads, and needs deletes to recover. */
const CHECKS = new Map<string, readonly HealthCheck[]>([
  ["/livez", ["serializable_read"]],
  ["/readyz", ["data_corruption", "serializable_read", "linearizable_read", "non_learner"]],
]);

/** Responds as etcd does. Undefined if the path is not a health endpoint. */
export function probe(
  path: string,
  query: string,
  problemOf: HealthProblem,
): Promise<ProbeAnswer> | undefined {
  const parameters = new URLSearchParams(query);
  const excluded = parameters.getAll("exclude");
  if (parameters.get("serializable") === "true") excluded.push("linearizable_read");
  if (path === "/health") return health(excluded, problemOf);
  for (const [root, checks] of CHECKS) {
    const wanted = checks.filter((check) =>
      path === root ? !excluded.includes(check) : path === `${root}/${check}`,
    );
    if (path === root || wanted.length > 0) return listed(wanted, parameters.has("verbose"), problemOf);
  }
  return undefined;
}

async function health(excluded: readonly string[], problemOf: HealthProblem): Promise<ProbeAnswer> {
  const reason =
    (excluded.includes("NOSPACE") ? undefined : await problemOf("space")) ??
    (await problemOf(excluded.includes("linearizable_read") ? "serializable_read" : "linearizable_read"));
  const isHealthy = reason === undefined;
  return {
    isHealthy,
    type: "application/json",
    body: JSON.stringify({ health: `${isHealthy}`, reason: reason ?? "" }),
  };
}

async function listed(
  checks: readonly HealthCheck[],
  isVerbose: boolean,
  problemOf: HealthProblem,
): Promise<ProbeAnswer> {
  const problems = await Promise.all(checks.map(problemOf));
  const lines = checks
    .map((check, at) => (problems[at] ? `[-]${check} failed: ${problems[at]}\n` : `[+]${check} ok\n`))
    .join("");
  const isHealthy = problems.every((problem) => problem === undefined);
  const body = isHealthy ? `${isVerbose ? lines : ""}ok\n` : `${lines}\n`;
  return { isHealthy, type: "text/plain; charset=utf-8", body };
}

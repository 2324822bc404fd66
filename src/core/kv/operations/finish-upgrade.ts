import { CLUSTER_VERSIONS, hasRule, releaseOf, sharedVersion } from "../../base/cluster-version.ts";
import type { Failure } from "../../base/errors.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/**
 * Prevents downgrades to earlier releases. The operation itself changes nothing: its batch raises the cluster version,
 * as every batch has the version that its commands need.
 */
export const finishUpgrade = operation({
  kind: "finish-upgrade",
  type: 24,
  admission: "exempt",
  // The operator confirms a specific version, so a newer leader must not exceed it.
  fields: { version: field("count", 1, "version", invalidVersionReason) },
  result: {},
  access: () => "admin",
  versionNeeded: ({ version }) => sharedVersion(version),
  acts: ({ version }) => [
    { what: "setting", detail: `finished the upgrade to ${releaseOf(sharedVersion(version))}` },
  ],
  valueCost: READS_NO_VALUE,
  apply: (_, { revision }) => ({ kind: "result", result: { kind: "finish-upgrade", revision } }),
});

function invalidVersionReason(version: number): Failure | undefined {
  if (hasRule(version, "finish-by-operator") && version < CLUSTER_VERSIONS.length) return undefined;
  return badRequest(
    `this node cannot finish an upgrade to cluster version ${version}: use the kvadm of its release`,
  );
}

import { metricOf } from "../base/metrics.ts";
import type { NodeStatus } from "./status-messages.ts";

/** The warning for an unpatched storage engine. */
export const UNPATCHED_ENGINE = {
  consequence:
    "after a large delete a commit can fail, which crashes the node and may crash the other members too",
  remedy:
    "install a kvd package built for this platform; or install a C++ compiler, and run npm ci in a clone; then restart the node",
} as const;

/** The storage engine that a node runs on. */
export function engineOf({ measures }: Pick<NodeStatus, "measures">): "mended" | "unmended" {
  return metricOf(measures, "engine_mended") === 1 ? "mended" : "unmended";
}
